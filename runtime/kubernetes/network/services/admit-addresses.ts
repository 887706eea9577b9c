/** An admission plugin that keeps Services from taking the addresses and ports of others (CVE-2020-8554). */
import { familyOf } from '../../../base/ip-address.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Asked, isOf, objectOf, oldOf, type Plugin, refuse } from '../../apiserver/admission/plugin.ts';
import type { Reads } from '../../apiserver/admission/reads.ts';
import { keyOf } from '../../client/object-ref.ts';
import { masterUser } from '../../client/open-context.ts';
import { balancerClass } from '../service-annotations.ts';
import { AddressOwners, claimsOf, describePort, type Rival, statusAddresses } from './address-owners.ts';
import { addressesOfNodes } from './management-ports.ts';

export interface AddressSettings {
  /** The addresses of the addon `load-balancer`. */
  readonly pool: () => readonly string[];
  /** Whether that addon is enabled. Default: false. */
  readonly hasLoadBalancer?: (() => boolean) | undefined;
  /** The TCP ports of addons, with their names. Default: none. */
  readonly reservedPorts?: (() => ReadonlyMap<number, string>) | undefined;
}

/** A port that a request adds to a Service. */
interface Added {
  readonly field: string;
  readonly port: string;
  /** Null for all addresses of the nodes. */
  readonly address: string | null;
  /** Whether the Service gets the port only when the addon finds it free. */
  readonly mayWait?: boolean;
}

export function admitAddresses(reads: Reads, settings: AddressSettings): Plugin {
  return {
    validate: async (asked) => {
      // The addons and a recipe's manifests write as this user. A released recipe must still be applied.
      if (asked.object === null || asked.user.name === masterUser.name) return;
      if (isOf(asked, 'services')) await validateSpec(asked, reads, settings);
      if (isOf(asked, 'services/status')) await validateStatus(asked, reads, new Set(settings.pool()));
    },
  };
}

async function validateSpec(asked: Asked, reads: Reads, settings: AddressSettings): Promise<void> {
  const service = objectOf<Service>(asked);
  const pool = new Set(settings.pool());
  const added = addedPorts(oldOf<Service | null>(asked) ?? {}, service, settings);
  if (added.length === 0) return;
  const owners = await readOthers(asked, reads, pool);
  // The pods of a workload come and go, and their ports must not be free in between.
  for (const [kind, resource] of workloads) owners.putHostPorts(kind, await reads.list(resource, ''));
  for (const one of added) {
    const { field, address, port } = one;
    // Many charts name the address that they request in externalIPs too.
    const mayGetIt =
      field === 'spec.externalIPs' &&
      service.spec?.type === 'LoadBalancer' &&
      !holderOf(owners, address ?? '');
    if (address !== null && field !== 'spec.ports' && pool.has(address) && !mayGetIt)
      throw refuse(
        asked,
        `${field}: ${address} belongs to the addon load-balancer; remove it, and request an address with the type LoadBalancer and the annotation trivet/address`,
      );
    const rivals = rivalsOf(one, owners, settings);
    const conflict = ({ title }: Rival) =>
      `${field}: the port ${describePort(address, port)} belongs to ${title}`;
    const foreign = rivals.find(({ namespace }) => namespace !== asked.namespace);
    if (foreign) throw refuse(asked, `${conflict(foreign)}; choose another address or port`);
    // A Service that is renamed exists twice for a moment.
    const twin = rivals.find(({ way }) => way !== 'hostPort');
    if (twin) asked.warn(`${conflict(twin)}; only one of them gets the traffic`);
  }
}

const workloads = [
  ['Deployment', 'deployments'],
  ['DaemonSet', 'daemonSets'],
  ['StatefulSet', 'statefulSets'],
  ['pod', 'pods'],
] as const;

function addedPorts(old: Service, service: Service, settings: AddressSettings): readonly Added[] {
  const [before, next] = [claimsOf(old), claimsOf(service)];
  const newIn = (ports: ReadonlySet<string>, known: ReadonlySet<string>) =>
    [...ports].filter((port) => !known.has(port));
  const atAddresses = [...next.addresses]
    .filter(([address, source]) => source !== 'clusterIPs' || settings.pool().includes(address))
    .flatMap(([address, source]) =>
      (before.addresses.has(address) ? newIn(next.ports, before.ports) : [...next.ports]).map((port) => ({
        field: source === 'externalIPs' || source === 'clusterIPs' ? `spec.${source}` : 'spec.ports',
        address,
        port,
      })),
    );
  const wanted = (one: Service) => (wantsNodes(one, settings) ? claimsOf(one).ports : new Set<string>());
  return [
    ...atAddresses,
    ...newIn(wanted(service), wanted(old)).map((port) => ({
      field: 'spec.ports',
      address: null,
      port,
      mayWait: true,
    })),
    ...newIn(next.nodePorts, before.nodePorts).map((port) => ({ field: 'nodePort', address: null, port })),
  ];
}

/** Whether the addon would give the Service the addresses of the nodes. */
function wantsNodes({ spec }: Service, { pool, hasLoadBalancer }: AddressSettings): boolean {
  const { type, loadBalancerClass = balancerClass, ipFamilies = ['IPv4'] } = spec ?? {};
  if (type !== 'LoadBalancer' || loadBalancerClass !== balancerClass || !hasLoadBalancer?.()) return false;
  return !pool().some((address) => ipFamilies.includes(familyOf(address)));
}

function rivalsOf(added: Added, owners: AddressOwners, { reservedPorts }: AddressSettings): readonly Rival[] {
  const { field, address, port, mayWait } = added;
  const all = owners.rivalsAt(address, port);
  if (mayWait) return all.filter(({ way }) => way === 'nodePort' || way === 'hostPort');
  // The API itself refuses a node port that is taken.
  if (address === null) return all.filter(({ way }) => way !== 'nodePort');
  if (!owners.isOfNode(address)) return all;
  // With `externalIPs`, an application may take the ports of addons on purpose.
  if (field !== 'spec.ports') return all.filter(({ way }) => way !== 'ingress');
  const addon = [...(reservedPorts?.() ?? [])].find(([number]) => port === `tcp . ${number}`)?.[1];
  return addon ? [...all, { title: `the addon ${addon}`, namespace: '', way: 'ingress' }] : all;
}

/** The addon gives way to the status of another load balancer, so one could displace its Services. */
async function validateStatus(asked: Asked, reads: Reads, pool: ReadonlySet<string>): Promise<void> {
  const before = new Set(statusAddresses(oldOf(asked)));
  const added = statusAddresses(objectOf(asked)).filter(
    (address) => pool.has(address) && !before.has(address),
  );
  if (added.length === 0) return;
  const owners = await readOthers(asked, reads, pool);
  for (const address of added) {
    const holder = holderOf(owners, address);
    if (holder)
      throw refuse(
        asked,
        `status.loadBalancer.ingress: ${address} belongs to the Service ${holder}; use an address that the addon load-balancer does not have`,
      );
  }
}

/** Returns the key of a Service that has the address from a load balancer. */
function holderOf(owners: AddressOwners, address: string): string | undefined {
  return owners.at(address).find(({ addresses }) => addresses.get(address) !== 'externalIPs')?.key;
}

async function readOthers(asked: Asked, reads: Reads, pool: ReadonlySet<string>): Promise<AddressOwners> {
  const ofNodes = new Set(addressesOfNodes(await reads.list('nodes', '')));
  const owners = new AddressOwners(
    (address) => pool.has(address),
    () => ofNodes,
  );
  const all = (await reads.list('services', '')).map((one) => [keyOf(one), one as Service] as const);
  owners.update(all.filter(([key]) => key !== `${asked.namespace}/${asked.name}`));
  return owners;
}
