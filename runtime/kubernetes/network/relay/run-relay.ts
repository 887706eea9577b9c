/**
 * Sets up the relay (`relay-rules.ts`) once a Service needs it, and probes which nodes it reaches. A probe
 * passes the relay in both directions. So it fails for a node with an older version or a closed
 * firewall, and connections to such a node take the plain tunnel.
 */
import { relayPort, type TunnelName } from '../../../base/cluster-network.ts';
import { hasIPv6 } from '../../../base/has-ipv6.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import type { NetworkContext } from '../context.ts';
import { addressOf, type Probe, probeAddress } from '../node-probes.ts';
import { clientAddressAnnotation, hasFlag } from '../service-annotations.ts';
import { type RelayPeer, relayMarkOf, relayRules, relaySetup } from './relay-rules.ts';

export interface RelayOptions extends NetworkContext {
  readonly tunnel: TunnelName;
  readonly tunnelMtu: () => number;
  readonly probe?: Probe;
}

const everyMilliseconds = 2_000;
/** A node counts as reached until it has missed this many probes in a row. */
const maxMisses = 3;
/** The routes are written again at this interval, because another program may have removed some. */
const repairMilliseconds = 60_000;

/** @param onChange is called when `marks` has changed */
export function runRelay(options: RelayOptions, onChange: () => void) {
  const { informers, services, members, clock, log, signal, probe = probeAddress } = options;
  const nodes = informers.of(resources.nodes);
  const needing = new Set<string>();
  services.listen((key) => {
    if (hasFlag(services.service(key) ?? {}, clientAddressAnnotation)) needing.add(key);
    else needing.delete(key);
  });
  const write = openWriter(options);
  const probed = Promise.withResolvers<void>();
  let reached = new Map<string, { readonly mark: number; readonly misses: number }>();
  const marks = () => new Map([...reached].map(([name, { mark }]) => [name, mark]));

  const round = async (): Promise<void> => {
    await Promise.all([nodes.synced, services.synced]);
    const peers = (needing.size === 0 ? [] : nodes.lister.all()).flatMap((node) => {
      const [name, address] = [keyOf(node), addressOf(node)];
      const mark = relayMarkOf((node.spec?.podCIDRs ?? [])[0] ?? '');
      return name === options.nodeName || address === null || mark === null ? [] : { name, address, mark };
    });
    const failure = peers.length === 0 ? '' : await write(peers).then(() => '', messageOf);
    const answers = await Promise.all(peers.map(({ address }) => !failure && probe(address, relayPort)));
    const before = [...marks()].join();
    reached = new Map(
      peers.flatMap(({ name, mark }, index) => {
        const misses = answers[index] ? 0 : (reached.get(name)?.misses ?? maxMisses) + 1;
        return misses < maxMisses ? [[name, { mark, misses }]] : [];
      }),
    );
    if ([...marks()].join() !== before) onChange();
    probed.resolve();
    const silent = peers.filter(({ name }) => !reached.has(name) && members.isOnline(name));
    if (silent.length > 0)
      throw new Error(
        failure ||
          `The relay does not reach ${silent.map(({ name }) => name).join(', ')}. Update these machines, and allow what "trivet firewall" lists.`,
      );
  };
  const failure = 'pods on other nodes see this node’s address instead of their clients’';
  // A miss is checked at once, because connections to that node may be lost meanwhile.
  const pause = () => (reached.values().some(({ misses }) => misses > 0) ? 0 : everyMilliseconds);
  void repeat({ clock, log, signal, everyMilliseconds: pause, failure }, round);
  return {
    /** The marks of the nodes that the relay reaches, by their names. */
    marks,
    /** Resolves after the first round of probes. */
    probed: probed.promise,
  };
}

/** The rules come first, because they keep strangers from the link's port. */
function openWriter({ tunnel, tunnelMtu, ranges, tables, ask, clock, ...options }: RelayOptions) {
  let written = '';
  let routed = { mtu: -1, atMilliseconds: 0 };
  const send = tables.keep('inet trivet-relay', () => {
    written = '';
  });
  return async (peers: readonly RelayPeer[]): Promise<void> => {
    const rules = relayRules(tunnel, peers);
    if (rules !== written) await send(rules, ['inet trivet-relay']);
    written = rules;
    const mtu = tunnelMtu();
    if (mtu === routed.mtu && clock.now() - routed.atMilliseconds < repairMilliseconds) return;
    const facts = { tunnel, tunnelMtu: mtu, nodeAddress: ranges[0]!.nodeAddress };
    const usable = ranges.filter(({ family }) => family === 'ip' || (options.hasIPv6 ?? hasIPv6)());
    for (const request of usable.flatMap(({ family }) => relaySetup(family, facts)))
      await ask(request).catch((error: unknown) => {
        if (!messageOf(error).includes('File exists')) throw error;
      });
    routed = { mtu, atMilliseconds: clock.now() };
  };
}
