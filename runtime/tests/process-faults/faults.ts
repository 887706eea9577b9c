/** Chooses the faults of a run by its seed, and begins and ends them. */
import { pick, type Random } from '../../raft/testing/seeded-random.ts';
import type { AgentProcess } from './agent-process.ts';
import type { Network } from './network.ts';

export type Fault =
  | { readonly kind: 'kill' | 'pause' | 'slow' | 'stop' | 'fullDisk'; readonly node: number }
  /** Packets from the first to the second node of each pair in `lost` are dropped. */
  | {
      readonly kind: 'partition';
      readonly name: string;
      readonly lost: readonly (readonly [number, number])[];
    };

export interface ScheduledFault {
  readonly fault: Fault;
  /**
   * The delay before this fault begins. The delays of all faults in a run are counted from the same moment.
   */
  readonly atMilliseconds: number;
  readonly forMilliseconds: number;
}

const minFaults = 3;
const additionalFaults = 4;
const minFaultMilliseconds = 500;
const maxFaultMilliseconds = 4_000;

/** Returns several faults. They may overlap, and may leave the cluster without a majority. */
export function chooseFaults(random: Random, size: number, spanMilliseconds: number): ScheduledFault[] {
  const count = minFaults + Math.floor(random() * additionalFaults);
  const faults = Array.from({ length: count }, () => ({
    fault: chooseFault(random, size),
    atMilliseconds: Math.floor(random() * spanMilliseconds),
    forMilliseconds: Math.floor(
      minFaultMilliseconds + random() * (maxFaultMilliseconds - minFaultMilliseconds),
    ),
  }));
  return faults.sort((a, b) => a.atMilliseconds - b.atMilliseconds);
}

function chooseFault(random: Random, size: number): Fault {
  const nodes = Array.from({ length: size }, (_, i) => i);
  const kind = pick(random, ['kill', 'pause', 'slow', 'stop', 'fullDisk', 'partition', 'partition'] as const);
  const node = pick(random, nodes);
  if (kind !== 'partition') return { kind, node };
  const others = nodes.filter((each) => each !== node);
  const out = others.map((each) => [node, each] as const);
  const into = others.map((each) => [each, node] as const);
  const peer = pick(random, others);
  // The nodes on one side of a partition. `peer` is always on the other side.
  const side = [node, ...others.filter((each) => each !== peer && random() < 0.5)].sort();
  const across = nodes.flatMap((a) =>
    nodes.filter((b) => side.includes(a) !== side.includes(b)).map((b) => [a, b] as const),
  );
  return pick(random, [
    { kind, name: `all packets from node ${node} are lost`, lost: out },
    { kind, name: `all packets to node ${node} are lost`, lost: into },
    { kind, name: `node ${node} is cut off`, lost: [...out, ...into] },
    {
      kind,
      name: `nodes ${node} and ${peer} cannot reach each other`,
      lost: [[node, peer] as const, [peer, node] as const],
    },
    { kind, name: `node ${node} cannot reach node ${peer}`, lost: [[node, peer] as const] },
    { kind, name: `the group ${side.join('+')} and the other nodes cannot reach each other`, lost: across },
  ]);
}

export async function begin(fault: Fault, nodes: readonly AgentProcess[], network: Network): Promise<void> {
  switch (fault.kind) {
    case 'kill':
      return nodes[fault.node]?.kill();
    case 'stop':
      return nodes[fault.node]?.stop();
    case 'pause':
      return nodes[fault.node]?.pause();
    case 'slow':
      return nodes[fault.node]?.slowDown();
    case 'fullDisk':
      return nodes[fault.node]?.fillDisk();
    case 'partition':
      for (const [from, to] of fault.lost) network.lose(from, to);
  }
}

export function end(fault: Fault, nodes: readonly AgentProcess[], network: Network): void {
  switch (fault.kind) {
    case 'kill':
    case 'stop':
      nodes[fault.node]?.start();
      break;
    case 'pause':
    case 'slow':
      nodes[fault.node]?.resume();
      break;
    case 'fullDisk':
      nodes[fault.node]?.freeDisk();
      break;
    case 'partition':
      for (const [from, to] of fault.lost) network.restore(from, to);
  }
}

export function describeFault({ fault, atMilliseconds, forMilliseconds }: ScheduledFault): string {
  const what = fault.kind === 'partition' ? fault.name : `${fault.kind} node ${fault.node}`;
  return `${what} (after ${(atMilliseconds / 1000).toFixed(1)} s, for ${(forMilliseconds / 1000).toFixed(1)} s)`;
}
