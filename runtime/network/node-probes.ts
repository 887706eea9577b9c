/**
 * Detects within 2.5 seconds that another machine has stopped answering. This does not wait for the
 * cluster's leader, because the leader itself may be lost, and an election takes longer on slow machines.
 *
 * A probe opens a connection to a closed port of the other node's address in the pod network. The other
 * machine's kernel refuses it at once, even if all its programs are busy. So a probe also tests the path that
 * connections to pods take.
 */
import net from 'node:net';
import type { ApiObject } from '../apiserver/objects/object-bytes.ts';
import { stringsAt } from '../apiserver/objects/read-path.ts';
import { keyOf, resources } from '../controllers/client/places.ts';
import { pause } from '../controllers/machinery/clock.ts';
import type { Members } from './members.ts';
import { rangesOfNode } from './node-network.ts';
import type { Surroundings } from './surroundings.ts';

/** Resolves with false if no answer has arrived in time. */
export type Probe = (address: string) => Promise<boolean>;

/** The time between two rounds. A node that has answered its last probe is left out of every second round. */
const everyMilliseconds = 500;
/** Maximum number of probes for all nodes together. In a larger cluster, each node is probed less often. */
const maxProbesPerSecond = 40;
/**
 * Time limit of a probe. It is longer than one second, because the kernel repeats a lost first packet after
 * that time.
 */
const answerMilliseconds = 1_500;
/**
 * A node counts as silent when a probe fails, and at least this many probes were sent since its last answer.
 * The later probes may still be under way.
 */
const minUnanswered = 3;
/** The service `tcpmux`, which no machine offers. */
const closedPort = 1;

/**
 * Wraps `members`, so that a node also counts as offline if it stops answering probes. A node that has never
 * answered counts as online, because it may run an older version or be behind a firewall.
 */
export function probeNodes(
  { members, informers, nodeName, clock, signal }: Omit<Surroundings, 'ranges' | 'services'>,
  probe: Probe = probeAddress,
): Members {
  const nodes = informers.of(resources.nodes);
  /** Only nodes that have answered before have an entry. */
  const states = new Map<string, { unanswered: number; isSilent: boolean }>();
  const listeners: (() => void)[] = [];
  const isSilent = (name: string): boolean => states.get(name)?.isSilent ?? false;

  const ask = async (name: string, address: string): Promise<void> => {
    const state = states.get(name);
    if (state !== undefined) state.unanswered += 1;
    const hasAnswered = await probe(address);
    const before = isSilent(name);
    // An answer replaces the state. So a failed probe has no effect if the node has answered in the meantime.
    if (hasAnswered) states.set(name, { unanswered: 0, isSilent: false });
    else if (state !== undefined && state.unanswered >= minUnanswered) state.isSilent = true;
    if (isSilent(name) !== before) for (const listener of listeners) listener();
  };
  void (async () => {
    for (let round = 0; !signal.aborted; round += 1) {
      const others = nodes.lister.all().filter((node) => keyOf(node) !== nodeName);
      const names = new Set(others.map(keyOf));
      for (const name of states.keys()) if (!names.has(name)) states.delete(name);
      for (const node of others) {
        if (round % 2 === 1 && states.get(keyOf(node))?.unanswered === 0) continue;
        const address = addressOf(node);
        if (address !== null) void ask(keyOf(node), address);
      }
      await pause(clock, Math.max(everyMilliseconds, (others.length * 1_000) / maxProbesPerSecond), signal);
    }
  })();
  return {
    isOnline: (name) => members.isOnline(name) && !isSilent(name),
    listen: (listener) => {
      listeners.push(listener);
      members.listen(listener);
    },
  };
}

const addresses = new WeakMap<ApiObject, string | null>();

function addressOf(node: ApiObject): string | null {
  if (!addresses.has(node))
    addresses.set(node, rangesOfNode(stringsAt(node, 'spec', 'podCIDRs'))[0]?.nodeAddress ?? null);
  return addresses.get(node) ?? null;
}

function probeAddress(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect({ host: address, port: closedPort });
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
