/**
 * Decides which nodes are the best voters and standbys: first by their spread over failure domains, then by
 * weight, then by measured cost. Pure. `plan-roles.ts` decides when a role moves.
 */
import type { NodeId } from '../../raft/types.ts';

export interface Placed {
  readonly id: NodeId;
  /**
   * A failure domain is a group of nodes that fail together, for example a rack or a site. All nodes with the
   * value null count as one domain.
   */
  readonly failureDomain: string | null;
  /**
   * The administrator's preference: nodes with a lower weight are promoted first, those with a higher one are
   * demoted first.
   */
  readonly weight: number;
  /**
   * How expensive it is to wait for this node's confirmation of a write, in milliseconds (`loadCost`). Null
   * if unknown.
   */
  readonly cost: number | null;
}

/** A role moves to a cheaper node only if the difference in cost exceeds both of these limits. */
const muchCheaperTimes = 4;
const muchCheaperMilliseconds = 20;

/**
 * How unevenly nodes are spread over failure domains; lower is better. The sum of squares decreases with
 * every step towards an even spread.
 */
export function crowding(nodes: readonly Placed[]): number {
  const counts = new Map<string | null, number>();
  for (const { failureDomain } of nodes) counts.set(failureDomain, (counts.get(failureDomain) ?? 0) + 1);
  return [...counts.values()].reduce((sum, count) => sum + count * count, 0);
}

/**
 * Chooses up to `count` candidates, one after the other. They are chosen to best complement `seated`, the
 * nodes that already have a role. Each choice takes the earlier choices into account.
 */
export function chooseBest<Node extends Placed>(
  seated: readonly Placed[],
  candidates: readonly Node[],
  count: number,
): Node[] {
  const chosen: Node[] = [];
  const left = [...candidates];
  while (chosen.length < count && left.length > 0) {
    const beside = [...seated, ...chosen];
    left.sort((a, b) => crowding([...beside, a]) - crowding([...beside, b]) || compareAlone(a, b));
    chosen.push(left.shift() as Node);
  }
  return chosen;
}

/** Removes the `count` worst nodes, one after the other, and returns the rest. */
export function dropWorst<Node extends Placed>(nodes: readonly Node[], count: number): Node[] {
  const kept = [...nodes];
  for (let dropped = 0; dropped < count && kept.length > 0; dropped += 1) {
    const without = (node: Node): Node[] => kept.filter((each) => each !== node);
    const [worst] = [...kept].sort(
      (a, b) => crowding(without(a)) - crowding(without(b)) || compareAlone(b, a),
    );
    kept.splice(kept.indexOf(worst as Node), 1);
  }
  return kept;
}

export interface Swap {
  readonly out: NodeId;
  readonly in: NodeId;
}

/**
 * Returns the most useful exchange, or null. In an exchange, a candidate gets the role of a node in `seated`.
 * The nodes in `beside` have roles too and keep them. Each exchange must be a strict improvement, so
 * exchanges cannot go on forever. The comparison looks first at `crowding`, then at weight, then at cost.
 */
export function bestSwap(
  beside: readonly Placed[],
  seated: readonly Placed[],
  candidates: readonly Placed[],
): Swap | null {
  const now = crowding([...beside, ...seated]);
  const gains = seated.flatMap((out) =>
    candidates.map((candidate) => {
      const after = [...beside, ...seated.filter((each) => each !== out), candidate];
      return { out, candidate, spread: now - crowding(after), weight: out.weight - candidate.weight };
    }),
  );
  const worthWhile = gains.filter(
    ({ spread, weight, out, candidate }) =>
      spread > 0 ||
      (spread === 0 && weight > 0) ||
      (spread === 0 && weight === 0 && isMuchCheaper(candidate, out)),
  );
  const [best] = worthWhile.sort(
    (a, b) =>
      b.spread - a.spread ||
      b.weight - a.weight ||
      compareAlone(a.candidate, b.candidate) ||
      compareAlone(b.out, a.out),
  );
  return best === undefined ? null : { out: best.out.id, in: best.candidate.id };
}

/** Estimates the cost of waiting for a node's confirmation of a write, from the node's own measurements. */
export function loadCost(load: {
  readonly syncMilliseconds: number;
  /** Runnable tasks per processor; 1 means fully busy. */
  readonly processorLoad: number;
  /** Fraction of the memory that is free, from 0 to 1. */
  readonly freeMemory: number;
}): number {
  const disk = Math.max(1, load.syncMilliseconds);
  const isShortOfMemory = load.freeMemory < 0.1;
  return disk * (1 + Math.max(0, load.processorLoad)) * (isShortOfMemory ? 2 : 1);
}

/**
 * Sorts the better node first: by lower weight, then by lower magnitude of the cost, then by id, so that the
 * order is always the same.
 */
function compareAlone(a: Placed, b: Placed): number {
  return a.weight - b.weight || costClass(a) - costClass(b) || Number(a.id > b.id) - Number(a.id < b.id);
}

/** Treats costs of similar magnitude as equal, because measurements vary from one second to the next. */
function costClass({ cost }: Placed): number {
  return cost === null ? 0 : Math.floor(Math.log2(Math.max(1, cost)) / 2);
}

function isMuchCheaper(a: Placed, b: Placed): boolean {
  if (a.cost === null || b.cost === null) return false;
  return a.cost * muchCheaperTimes < b.cost && b.cost - a.cost > muchCheaperMilliseconds;
}
