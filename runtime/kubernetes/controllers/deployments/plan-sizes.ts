/**
 * Decides how many pods each ReplicaSet of a Deployment should have. (pkg/controller/deployment: rolling.go,
 * recreate.go, sync.go) Pure.
 */

import { type Amount, amountOf } from '../workloads/amounts.ts';

/** The parts of a ReplicaSet that matter for its size. */
export interface SizedSet {
  readonly name: string;
  /** `spec.replicas` */
  readonly replicas: number;
  /** `status.availableReplicas` */
  readonly available: number;
  readonly createdAt: string;
  /**
   * The Deployment's `replicas` plus `maxSurge` at the time when this ReplicaSet was last resized; null if
   * it is unknown.
   */
  readonly maxBefore: number | null;
}

export interface Limits {
  /** `spec.replicas` of the Deployment */
  readonly replicas: number;
  /** How far the number of pods may rise above `replicas`. */
  readonly maxSurge: number;
  /** How far the number of available pods may drop below `replicas`. */
  readonly maxUnavailable: number;
}

/** The new sizes, by the ReplicaSet's name. Sets that are not in the map keep their size. */
export type Sizes = ReadonlyMap<string, number>;

/**
 * Rounds a percentage up for `maxSurge`, and down for `maxUnavailable`. If both are 0, one pod may be
 * unavailable, so that the update can progress.
 */
export function limitsOf(replicas: number, maxSurge: Amount, maxUnavailable: Amount): Limits {
  const surge = amountOf(maxSurge, replicas, Math.ceil);
  const unavailable = amountOf(maxUnavailable, replicas, Math.floor);
  const isStill = surge === 0 && unavailable === 0;
  return { replicas, maxSurge: surge, maxUnavailable: Math.min(isStill ? 1 : unavailable, replicas) };
}

/**
 * One step of a rolling update: the new ReplicaSet grows as far as `maxSurge` allows, and the old ones shrink
 * as far as `maxUnavailable` allows.
 * @param next the new ReplicaSet, with 0 `replicas` if it does not exist yet
 */
export function planRollingUpdate(limits: Limits, next: SizedSet, old: readonly SizedSet[]): Sizes {
  const { replicas, maxSurge } = limits;
  const room = replicas + maxSurge - sum([next, ...old], 'replicas');
  const growth = Math.max(0, Math.min(room, replicas - next.replicas));
  const size = Math.min(replicas, next.replicas + growth);
  return new Map([[next.name, size], ...planShrinking(limits, { ...next, replicas: size }, old)]);
}

/** Removes unavailable pods first, because this does not reduce the number of available pods. */
function planShrinking(
  { replicas, maxUnavailable }: Limits,
  next: SizedSet,
  old: readonly SizedSet[],
): Sizes {
  const minAvailable = replicas - maxUnavailable;
  const all = [next, ...old];
  const starting = next.replicas - availableOf(next);
  const sizes = new Map(old.map((set) => [set.name, set.replicas]));
  const shrink = (count: number, most: (set: SizedSet) => number): void => {
    let left = count;
    for (const set of old.toSorted(byAge)) {
      const size = sizes.get(set.name) as number;
      const removed = Math.max(0, Math.min(left, size, most(set)));
      sizes.set(set.name, size - removed);
      left -= removed;
    }
  };
  const removable = sum(all, 'replicas') - minAvailable - starting;
  if (removable <= 0) return sizes;
  shrink(removable, (set) => set.replicas - availableOf(set));
  shrink(all.reduce((total, set) => total + availableOf(set), 0) - minAvailable, () => Infinity);
  return sizes;
}

/**
 * Returns the number of available pods, but at most `replicas`. The status can be older than `replicas`: a
 * ReplicaSet that was just scaled down may still report too many available pods, and the next step would then
 * remove too many.
 */
function availableOf({ available, replicas }: SizedSet): number {
  return Math.min(available, replicas);
}

/**
 * Plans the sizes for the strategy Recreate: all old pods must have ended before the new ReplicaSet gets any
 * pods.
 */
export function planRecreation(
  { replicas }: Limits,
  next: SizedSet,
  old: readonly SizedSet[],
  oldPodsRun: boolean,
): Sizes {
  const none = old.map(({ name }): [string, number] => [name, 0]);
  const isWaiting = oldPodsRun || old.some((set) => set.replicas > 0);
  return new Map([...none, [next.name, isWaiting ? next.replicas : replicas]]);
}

/**
 * Applies a new number of replicas in the middle of an update, or while the Deployment is paused: each
 * ReplicaSet keeps its share of the pods.
 * @param next null if it does not exist yet
 * @param isRolling whether the Deployment's strategy is RollingUpdate
 */
export function planScaling(
  { replicas, maxSurge }: Limits,
  next: SizedSet | null,
  old: readonly SizedSet[],
  isRolling: boolean,
): Sizes {
  const all = [...(next === null ? [] : [next]), ...old];
  const active = all.filter((set) => set.replicas > 0);
  if (active.length <= 1) {
    const only = active[0] ?? next ?? old.toSorted(byAge).at(-1);
    return new Map(only === undefined ? [] : [[only.name, replicas]]);
  }
  if (next !== null && next.replicas === replicas && next.available === replicas)
    return new Map(old.map(({ name }) => [name, 0]));
  return isRolling ? shares(active, replicas === 0 ? 0 : replicas + maxSurge) : new Map();
}

/** Distributes `total` pods in the proportion of the current sizes. The largest set gets the remainder. */
function shares(active: readonly SizedSet[], total: number): Sizes {
  const change = total - sum(active, 'replicas');
  const ordered = active.toSorted(
    (a, b) => b.replicas - a.replicas || (change > 0 ? byAge(b, a) : byAge(a, b)),
  );
  let left = change;
  const sizes = new Map<string, number>();
  for (const { name, replicas, maxBefore } of ordered) {
    const wanted = total === 0 ? -replicas : Math.round((replicas * total) / (maxBefore || total)) - replicas;
    const own = change > 0 ? clamp(wanted, 0, left) : clamp(wanted, left, 0);
    sizes.set(name, replicas + own);
    left -= own;
  }
  const [largest] = ordered as [SizedSet];
  return sizes.set(largest.name, Math.max(0, (sizes.get(largest.name) as number) + left));
}

function clamp(value: number, least: number, most: number): number {
  return Math.max(least, Math.min(value, most));
}

function sum(sets: readonly SizedSet[], field: 'replicas' | 'available'): number {
  return sets.reduce((total, set) => total + set[field], 0);
}

function byAge(a: SizedSet, b: SizedSet): number {
  return a.createdAt === b.createdAt ? (a.name < b.name ? -1 : 1) : a.createdAt < b.createdAt ? -1 : 1;
}
