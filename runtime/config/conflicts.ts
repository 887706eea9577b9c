/**
 * Finds fields that are valid alone but contradict each other. The builder refuses such a configuration. A
 * device only reports the conflict and still uses the fields, because the device may already have been
 * running with them. Pure.
 */
import type * as z from 'zod';
import { overlap, readAddressRange } from '../base/cluster-network.ts';
import { isInRange } from '../base/ip-address.ts';
import { explainEndedKubernetes } from '../base/kubernetes-version.ts';
import { orNull } from '../base/or-null.ts';
import { poolOf } from './addons/address-pool.ts';
import type { partialConfigSchema } from './schema.ts';
import type { FieldPath } from './yaml-faults.ts';

export type PartialConfig = z.infer<typeof partialConfigSchema>;

export interface Conflict {
  /** The field to change. */
  readonly path: FieldPath;
  /** The problem, without the field's name and without a full stop. */
  readonly message: string;
}

/**
 * Returns the conflicts between the fields of `config`. Missing sections are ignored, because another source
 * may set them. Within a section that is present, missing fields have their default values.
 */
export function findConflicts(config: PartialConfig): readonly Conflict[] {
  return [
    ...clusterConflicts(config),
    ...floatingConflicts(config),
    ...portConflicts(config),
    ...timingConflicts(config),
    ...discoveryConflicts(config),
    ...witnessConflicts(config),
    ...releaseConflicts(config),
  ];
}

function releaseConflicts({ api }: PartialConfig): Conflict[] {
  const message = explainEndedKubernetes(api?.version)?.slice(0, -1);
  return message === undefined ? [] : [{ path: ['api', 'version'], message }];
}

function clusterConflicts({ cluster }: PartialConfig): Conflict[] {
  if (cluster === undefined) return [];
  const { name, secret, expect, enrolment, voucher, network } = cluster;
  const found: Conflict[] = [];
  const needed = expect ?? 1;
  // The next two checks are only for a machine with a secret. A machine with a token joins an existing
  // cluster and never starts one.
  if (secret !== undefined && enrolment?.nodes !== undefined && enrolment.nodes < needed)
    found.push({
      path: ['cluster', 'enrolment', 'nodes'],
      message: `${needed} machines begin the cluster (cluster.expect), and only ${enrolment.nodes} would be admitted`,
    });
  if (secret !== undefined && enrolment?.serials !== undefined && enrolment.serials.length < needed)
    found.push({
      path: ['cluster', 'enrolment', 'serials'],
      message: `${needed} machines begin the cluster (cluster.expect), and only ${enrolment.serials.length} serial numbers are listed`,
    });
  const voucherCluster = voucher === undefined ? null : clusterOfVoucher(voucher);
  if (name !== undefined && voucherCluster !== null && voucherCluster !== name)
    found.push({
      path: ['cluster', 'voucher'],
      message: `it admits a machine to the cluster "${voucherCluster}", but cluster.name is "${name}"`,
    });
  const pods = readAddressRange(network?.pods ?? '');
  const services = readAddressRange(network?.services ?? '');
  if (pods !== null && services !== null && overlap(pods, services))
    found.push({
      path: ['cluster', 'network', 'services'],
      message: `it overlaps the addresses of pods, ${pods.text} (cluster.network.pods): choose two separate ranges`,
    });
  return found;
}

/**
 * Reads the cluster's name from the second part of a voucher (`runtime/cluster/vouchers/format/voucher.ts`).
 * The signature is checked elsewhere.
 */
function clusterOfVoucher(voucher: string): string | null {
  const payload = Buffer.from(voucher.split('.')[1] ?? '', 'base64url').toString('utf8');
  const cluster: unknown = orNull(() => JSON.parse(payload))?.cluster;
  return typeof cluster === 'string' && /^[a-z0-9-]{1,63}$/.test(cluster) ? cluster : null;
}

function floatingConflicts({ cluster, addons }: PartialConfig): Conflict[] {
  const pool = poolOf(addons?.['load-balancer']?.addresses ?? []);
  const fields = [
    { path: ['cluster', 'address'], addresses: cluster?.address ? [cluster.address] : [] },
    { path: ['addons', 'load-balancer', 'addresses'], addresses: pool },
  ];
  return fields.flatMap(({ path, addresses }) =>
    (['pods', 'services'] as const).flatMap((name) => {
      const inside = addresses.find((address) => isInRange(address, cluster?.network?.[name] ?? ''));
      const message = `${inside} is in cluster.network.${name}: choose an address of the site’s network`;
      return inside === undefined ? [] : { path, message };
    }),
  );
}

function portConflicts({ peers, api, datastore }: PartialConfig): Conflict[] {
  const etcdApi = datastore?.etcdApi;
  const listeners = [
    { field: 'peers', path: ['peers', 'port'], address: peers?.address, port: peers?.port },
    {
      field: 'api',
      path: ['api', 'port'],
      address: api?.address,
      port: api?.enabled === false ? 0 : api?.port,
    },
    {
      field: 'datastore.etcdApi',
      path: ['datastore', 'etcdApi', 'port'],
      address: etcdApi?.address,
      port: etcdApi?.port,
    },
  ].filter(({ port }) => port !== undefined && port !== 0);
  return listeners.flatMap(({ field, path, address, port }, index) => {
    const other = listeners
      .slice(0, index)
      .find((each) => each.port === port && doOverlap(each.address ?? '::', address ?? '::'));
    return other === undefined
      ? []
      : [
          {
            path,
            message: `${other.field} and ${field} cannot both listen on port ${port}: choose another port for one of them`,
          },
        ];
  });
}

function doOverlap(a: string, b: string): boolean {
  const isAll = (address: string): boolean => address === '::' || address === '0.0.0.0';
  return a === b || isAll(a) || isAll(b);
}

function timingConflicts({ datastore }: PartialConfig): Conflict[] {
  if (datastore === undefined) return [];
  const { heartbeatMilliseconds: heartbeat, electionMilliseconds: election } = datastore;
  if (election >= 2 * heartbeat) return [];
  const message = `must be at least twice datastore.heartbeatMilliseconds, which is ${heartbeat}: otherwise the nodes replace the leader between two heartbeats`;
  return [{ path: ['datastore', 'electionMilliseconds'], message }];
}

function discoveryConflicts({ discovery }: PartialConfig): Conflict[] {
  if (discovery === undefined || discovery.mdns || discovery.mdnsInterface === undefined) return [];
  const message = 'is for multicast DNS, but discovery.mdns is false: remove one of the two fields';
  return [{ path: ['discovery', 'mdnsInterface'], message }];
}

function witnessConflicts({ node, api, roles }: PartialConfig): Conflict[] {
  if (!node?.witness) return [];
  const found: Conflict[] = [];
  if (api?.enabled === false)
    found.push({
      path: ['api', 'enabled'],
      message: 'a witness needs the API for its updates: remove this field',
    });
  if (roles?.voters === 1)
    found.push({ path: ['roles', 'voters'], message: 'a witness is of no use with one voter: set it to 3' });
  return found;
}
