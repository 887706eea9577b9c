/**
 * Detects within 2.5 seconds that another machine has stopped answering. This does not wait for the
 * cluster's leader, because the leader itself may be lost, and an election takes longer on slow machines.
 *
 * A probe opens a connection to a closed port of the other node's address in the pod network. The other
 * machine's kernel refuses it at once, even if all its programs are busy. So a probe also tests the path that
 * connections to pods take.
 */
import net from 'node:net';
import { pause } from '../../base/clock.ts';
import { oncePerObject } from '../../base/once-per-object.ts';
import type { NodeObject } from '../api/objects/object-bytes.ts';
import { keyOf, resources } from '../client/object-ref.ts';
import type { NetworkContext } from './context.ts';
import type { Members } from './members.ts';
import { rangesOfNode } from './node-network.ts';
import { isReachable, minUnanswered, type ProbeState } from './reachability.ts';

/** Resolves with false if no answer has arrived in time. */
export type Probe = (address: string, port: number) => Promise<boolean>;

/** The time between two rounds. Only a node whose state is in doubt is probed in every round. */
const everyMilliseconds = 500;
/** The time between two looks for other nodes, while there is none. */
const aloneMilliseconds = 1_000;
/** Maximum number of probes for all nodes together. In a larger cluster, each node is probed less often. */
const maxProbesPerSecond = 40;
/**
 * Time limit of a probe. It is longer than one second, because the kernel repeats a lost first packet after
 * that time.
 */
const answerMilliseconds = 1_500;
/** The service `tcpmux`, which no machine offers. */
export const probePort = 1;
/** The leader's last opinion counts for this long, so that an election changes no endpoints. */
const electionMilliseconds = 10_000;
/** An agent that is missing for longer is not restarting. Nobody then probes or restarts its containers. */
const restartMilliseconds = 300_000;

export interface Machines extends Members {
  /** Whether this machine answers although its agent may be offline, so that its pods still run. */
  readonly isRunning: (nodeName: string) => boolean;
  /** Resolves when each node has answered or failed its first probe. */
  readonly probed: Promise<void>;
}

interface Peer {
  probes: ProbeState;
  isReachable: boolean;
  /** The last opinion of a leader. */
  agent: { readonly isOnline: boolean; readonly atMilliseconds: number } | null;
  /** Since when the machine answers while its agent is offline. */
  aloneSinceMilliseconds: number | null;
}

/** Combines `members` with probes of the other machines (`reachability.ts`). */
export function probeNodes(
  options: Pick<NetworkContext, 'members' | 'informers' | 'nodeName' | 'clock' | 'signal'>,
  probe: Probe = probeAddress,
): Machines {
  const { members, informers, nodeName, clock, signal } = options;
  const nodes = informers.of(resources.nodes);
  const peers = new Map<string, Peer>();
  const listeners: (() => void)[] = [];
  const probed = Promise.withResolvers<void>();

  const update = (name: string, peer: Peer): void => {
    const nowMilliseconds = clock.now();
    if (members.known?.() !== null)
      peer.agent = { isOnline: members.isOnline(name), atMilliseconds: nowMilliseconds };
    else if (nowMilliseconds - (peer.agent?.atMilliseconds ?? nowMilliseconds) > electionMilliseconds)
      peer.agent = null;
    const before = peer.isReachable;
    peer.isReachable = isReachable(peer.probes, peer.agent?.isOnline ?? null);
    const isAlone = peer.agent?.isOnline === false && !peer.probes.isSilent;
    peer.aloneSinceMilliseconds = isAlone ? (peer.aloneSinceMilliseconds ?? nowMilliseconds) : null;
    if (peer.isReachable !== before) for (const listener of listeners) listener();
  };
  const ask = async (name: string, peer: Peer, address: string | null): Promise<void> => {
    const { probes } = peer;
    probes.unanswered += 1;
    update(name, peer);
    // An answer replaces the state. So a failed probe has no effect if the node has answered in the meantime.
    if (address !== null && (await probe(address, probePort)))
      peer.probes = { hasAnswered: true, unanswered: 0, isSilent: false };
    else if (probes.unanswered >= minUnanswered) probes.isSilent = true;
    update(name, peer);
  };
  const runRound = async (round: number): Promise<void> => {
    const others = new Map(nodes.lister.all().map((node) => [keyOf(node), addressOf(node)]));
    others.delete(nodeName);
    for (const name of peers.keys()) if (!others.has(name)) peers.delete(name);
    const period = 2 * Math.ceil((others.size * 1_000) / everyMilliseconds / maxProbesPerSecond);
    await Promise.all(
      [...others].map(async ([name, address], index) => {
        const peer = peers.get(name) ?? newPeer();
        peers.set(name, peer);
        if (isInDoubt(peer) || (round + index) % period === 0) await ask(name, peer, address);
      }),
    );
  };
  members.listen(() => {
    for (const [name, peer] of peers) update(name, peer);
  });
  void (async () => {
    await nodes.synced;
    for (let round = 0; !signal.aborted; round += 1) {
      const ended = runRound(round);
      if (round === 0) probed.resolve(ended);
      await pause(clock, peers.size > 0 ? everyMilliseconds : aloneMilliseconds, signal, { isPoll: true });
    }
  })();
  return {
    isOnline: (name) => peers.get(name)?.isReachable ?? true,
    isRunning: (name) => {
      const { probes, aloneSinceMilliseconds } = peers.get(name) ?? newPeer();
      const isOverdue =
        aloneSinceMilliseconds !== null && clock.now() - aloneSinceMilliseconds >= restartMilliseconds;
      return !probes.isSilent && !isOverdue;
    },
    listen: (listener) => void listeners.push(listener),
    probed: probed.promise,
  };
}

function newPeer(): Peer {
  const probes = { hasAnswered: false, unanswered: 0, isSilent: false };
  return { probes, isReachable: true, agent: null, aloneSinceMilliseconds: null };
}

function isInDoubt({ probes, agent }: Peer): boolean {
  return !probes.isSilent && (!probes.hasAnswered || probes.unanswered > 0 || agent?.isOnline === false);
}

/** Returns the node's address in the pod network. */
export const addressOf = oncePerObject(
  (node: NodeObject): string | null => rangesOfNode(node.spec?.podCIDRs ?? [])[0]?.nodeAddress ?? null,
);

export function probeAddress(address: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect({ host: address, port });
    const end = (answers: boolean): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(answers);
    };
    // If this thread was busy, the answer may be waiting. `setImmediate` lets the event loop read it first.
    const timer = setTimeout(() => setImmediate(end, false), answerMilliseconds);
    socket.once('connect', () => end(true));
    // Only a refused connection is an answer. Other errors, such as a missing route, come from this machine.
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code === 'ECONNREFUSED'));
  });
}
