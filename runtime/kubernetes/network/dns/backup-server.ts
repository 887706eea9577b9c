/**
 * Chooses another node whose DNS server answers this node's pods while this agent is down. An agent needs
 * longer to restart than resolvers wait. The kernel switches by itself when the agent's heartbeats stop
 * (`services/dns-rules.ts`).
 */
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { repeat } from '../../../base/repeat.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import type { NetworkContext } from '../context.ts';
import { dnsAddressesOf, dnsPort, heartbeatPort } from '../node-network.ts';
import { addressOf } from '../node-probes.ts';

export interface BackupTransport {
  /** Whether the DNS server of the node with this address answers. */
  readonly answers: (address: string) => Promise<boolean>;
  readonly sendHeartbeat: (address: string) => void;
}

export type BackupServer = ReturnType<typeof followBackupServer>;

const heartbeatMilliseconds = 1_000;
const checkMilliseconds = 5_000;
/** The other nodes were busy or are starting, so they are asked again soon. */
const searchMilliseconds = 1_000;
const answerMilliseconds = 1_000;
/** At most this many nodes are asked in one check. */
const maxCandidates = 3;

/** @param isListening whether this node's own server listens. Heartbeats would lead questions to it. */
export function followBackupServer(
  options: NetworkContext,
  isListening: () => boolean,
  transport: BackupTransport = realTransport(options.signal),
) {
  const { serviceRanges, informers, clock, signal } = options;
  const services = dnsAddressesOf(serviceRanges).filter((address) => isIPv4(address));
  const listeners: (() => void)[] = [];
  let backup: string | null = null;
  const choose = async (): Promise<string | null> => {
    const all = candidates(options);
    const kept = all.filter((address) => address === backup);
    if (kept[0] !== undefined && (await transport.answers(kept[0]))) return kept[0];
    // Ask them all at once, because the first rules for Services wait for the first check.
    const others = all.filter((address) => address !== backup).slice(0, maxCandidates);
    const answers = others.map((address) => transport.answers(address));
    for (const [index, address] of others.entries()) if (await answers[index]) return address;
    // A server that has answered before may only be busy.
    return kept[0] ?? null;
  };
  const checked = Promise.withResolvers<void>();
  const everyMilliseconds = () =>
    backup === null && candidates(options).length > 0 ? searchMilliseconds : checkMilliseconds;
  void repeat({ clock, signal, everyMilliseconds }, async () => {
    await informers.of(resources.nodes).synced;
    const before: string | null = backup;
    backup = await choose();
    checked.resolve();
    if (backup !== before) for (const listener of listeners) listener();
  });
  void repeat({ clock, signal, everyMilliseconds: heartbeatMilliseconds }, () => {
    if (backup !== null && isListening()) for (const service of services) transport.sendHeartbeat(service);
  });
  return {
    /** The address of the other node in the pod network. Null if none has answered. */
    address: (): string | null => backup,
    listen: (listener: () => void) => void listeners.push(listener),
    /** Resolves after the first check. */
    checked: checked.promise,
  };
}

/** Begins with the node after this one, so that the nodes choose different servers. */
function candidates({ nodeName, informers, members }: NetworkContext): readonly string[] {
  const nodes = informers
    .of(resources.nodes)
    .lister.all()
    .filter((node) => members.isOnline(keyOf(node)))
    .sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
  return [
    ...nodes.filter((node) => keyOf(node) > nodeName),
    ...nodes.filter((node) => keyOf(node) < nodeName),
  ]
    .flatMap((node) => addressOf(node) ?? [])
    .filter((address) => isIPv4(address));
}

function realTransport(signal: AbortSignal): BackupTransport {
  // Sending reports an error, because the kernel drops each heartbeat after it has counted it.
  const socket = createSocket({ type: 'udp4', signal }).on('error', () => {});
  // Resolvers are reused, because only a garbage collection frees their native memory.
  const resolvers = new Map<string, Resolver>();
  return {
    sendHeartbeat: (address) => socket.send('', heartbeatPort, address),
    answers: (address) => {
      let resolver = resolvers.get(address);
      if (resolver === undefined) {
        resolver = new Resolver({ timeout: answerMilliseconds, tries: 1 });
        resolver.setServers([`${address}:${dnsPort}`]);
        resolvers.set(address, resolver);
      }
      return resolver.resolve4('ns.dns.cluster.local').then(
        () => true,
        () => false,
      );
    },
  };
}
