/**
 * Keeps the connections to the other nodes' pods up to date. Publishes this node's public key, and changes
 * the WireGuard interface and the routes through the helper.
 */
import { networkInterfaces } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { keyAnnotation, machineInterfaces, type TunnelName } from '../../../base/cluster-network.ts';
import { openNodeKey } from '../../../base/files/tunnel-key.ts';
import { hasIPv6 } from '../../../base/has-ipv6.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { openWorkQueue } from '../../client/machinery/work-queue.ts';
import { resources } from '../../client/object-ref.ts';
import type { NetworkContext } from '../context.ts';
import { serviceNetworks } from '../service-networks.ts';
import type { OwnAddress } from './choose-endpoint.ts';
import { readLinks } from './mtu.ts';
import { planTunnel, type TunnelPlan } from './plan-tunnel.ts';

export interface TunnelOptions extends NetworkContext {
  readonly api: ApiClient;
  readonly tunnel: TunnelName;
  /** The file with this node's private key. */
  readonly keyFile: string;
}

/** The agent reads the machine's own addresses at this interval, because it is not told when they change. */
const addressesMilliseconds = 5_000;
/** The routes are written again at this interval, because another program may have removed some. */
const repairMilliseconds = 60_000;
const peers = 'peers';

export function runTunnel(options: TunnelOptions) {
  const { tunnel, informers, services, ask, clock, log, signal } = options;
  const nodes = informers.of(resources.nodes);
  const key = openNodeKey(options.keyFile);
  publishKey(options, key.publicKey);
  let mtu = 0;
  let written: Omit<TunnelPlan, 'mtu'> & { readonly atMilliseconds: number } = {
    settings: '',
    routes: '',
    atMilliseconds: 0,
  };
  /** The inputs of the plan in `written`. No new plan is needed while they stay the same. */
  let planned: object | null = null;

  const work = async (): Promise<void> => {
    await Promise.all([nodes.synced, services.synced]);
    const interfaces = (options.interfaces ?? networkInterfaces)();
    const seen = {
      hasIPv6: (options.hasIPv6 ?? hasIPv6)(),
      serviceNetworks: serviceNetworks(options),
      ownAddresses: ownAddresses(interfaces),
      links: (options.links ?? readLinks)(Object.keys(interfaces)),
      nodes: nodes.lister.all(),
    };
    const isDue = written.settings === '' || clock.now() - written.atMilliseconds >= repairMilliseconds;
    if (!isDue && isDeepStrictEqual(seen, planned)) return;
    const plan = planTunnel({ ...options, ...seen, key });
    mtu = plan.mtu;
    if (isDue) await addInterface(options);
    if (isDue || plan.settings !== written.settings)
      await ask({ operation: 'wg', interface: tunnel, input: plan.settings });
    if (isDue || plan.routes !== written.routes) await ask({ operation: 'ip', input: plan.routes });
    written = { ...plan, atMilliseconds: isDue ? clock.now() : written.atMilliseconds };
    planned = seen;
  };
  const queue = openWorkQueue({
    clock,
    workers: 1,
    work,
    signal,
    onFailure: (_key, error, retryInMs) => {
      written = { settings: '', routes: '', atMilliseconds: 0 };
      const fields = { error: messageOf(error), retryInMs: Math.round(retryInMs) };
      log.warn(fields, 'the tunnel to the pods of other nodes could not be updated; trying again');
    },
  });
  nodes.listen(() => queue.add(peers));
  void repeat({ clock, signal, everyMilliseconds: addressesMilliseconds }, () => queue.add(peers));
  const repair = (): void => {
    written = { ...written, settings: '' };
    queue.add(peers);
  };
  return {
    /** Writes everything again. */
    repair,
    /** 0 until the first plan exists. */
    mtu: () => mtu,
  };
}

/** Has a queue of its own, because writes fail or hang without a quorum, and the tunnel must not wait. */
function publishKey(
  { nodeName, api, informers, clock, log, signal }: TunnelOptions,
  publicKey: string,
): void {
  const nodes = informers.of(resources.nodes);
  const queue = openWorkQueue({
    clock,
    workers: 1,
    work: async () => {
      await nodes.synced;
      const own = nodes.lister.byKey(nodeName);
      if (own === null || (own.metadata.annotations?.[keyAnnotation] ?? '') === publicKey) return;
      const body = { metadata: { annotations: { [keyAnnotation]: publicKey } } };
      await api.patch({ ...resources.nodes, namespace: '', name: nodeName }, { kind: 'merge', body });
    },
    signal,
    onFailure: (_key, error) =>
      log.warn({ error: messageOf(error) }, 'the key of the tunnel could not be published; trying again'),
  });
  nodes.listen(() => queue.add(nodeName));
  queue.add(nodeName);
}

async function addInterface({ ask, tunnel }: TunnelOptions): Promise<void> {
  await ask({ operation: 'ip', input: `link add dev ${tunnel} type wireguard\n` }).catch((error: unknown) => {
    if (!messageOf(error).includes('File exists')) throw error;
  });
}

function ownAddresses(interfaces: ReturnType<typeof networkInterfaces>): readonly OwnAddress[] {
  return Object.entries(machineInterfaces(interfaces)).flatMap(([link, addresses]) =>
    addresses.flatMap(({ cidr, internal }) => (internal || cidr === null ? [] : [{ link, range: cidr }])),
  );
}
