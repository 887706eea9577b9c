/**
 * Rates nodes by how much of their resources would be used with the new pod, and by how evenly the resources
 * would be used. (pkg/scheduler/framework/plugins/noderesources) Pure.
 */
import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import { best, type Score } from './score.ts';

type Strategy = NonNullable<PluginArguments['scoringStrategy']>;
type Resources = NonNullable<Strategy['resources']>;
type Shape = NonNullable<Strategy['requestedToCapacityRatio']>['shape'];

const usualResources: Resources = [{ name: 'cpu' }, { name: 'memory' }];
/** The highest score that a point in `requestedToCapacityRatio.shape` can have. */
const bestOfShape = 10;

/**
 * By default, prefers the nodes with the most free CPU and memory. For containers that request nothing, an
 * estimate is used.
 */
export function allocation({ scoringStrategy = { type: 'LeastAllocated' } }: PluginArguments): Score {
  const rate = ratingOf(scoringStrategy);
  return (pod, nodes) => {
    const counted = countedFor(pod, scoringStrategy.resources ?? usualResources, 'expected');
    return nodes.map(({ facts, expected }) => {
      let sum = 0;
      let weights = 0;
      for (const { name, weight, amount } of counted) {
        const total = facts.allocatable.get(name) ?? 0;
        if (total === 0) continue;
        sum += weight * rate(Math.min(1, ((expected.get(name) ?? 0) + amount) / total));
        weights += weight;
      }
      return weights === 0 ? 0 : sum / weights;
    });
  };
}

/** Returns a function that rates a resource by the fraction that is used, from 0 to 1. */
function ratingOf({ type, requestedToCapacityRatio }: Strategy): (used: number) => number {
  switch (type) {
    case 'LeastAllocated':
      return (used) => best * (1 - used);
    case 'MostAllocated':
      return (used) => best * used;
    case 'RequestedToCapacityRatio':
      return (used) => (best * scoreAt(requestedToCapacityRatio?.shape ?? [], 100 * used)) / bestOfShape;
  }
}

/**
 * The points are connected by straight lines. Before the first point and after the last point, the score is
 * constant.
 */
function scoreAt(shape: Shape, percent: number): number {
  const index = shape.findIndex(({ utilization }) => utilization >= percent);
  const [from, to] = [shape[index - 1], shape.at(index)];
  if (from === undefined || to === undefined) return to?.score ?? 0;
  const part = (percent - from.utilization) / (to.utilization - from.utilization);
  return from.score + part * (to.score - from.score);
}

/** Prefers nodes whose resources are used evenly: the used fractions should have a low standard deviation. */
export function balancedAllocation({ resources = usualResources }: PluginArguments): Score {
  return (pod, nodes) => {
    const counted = countedFor(pod, resources, 'requests');
    if (counted.every(({ amount }) => amount === 0)) return null;
    return nodes.map(({ facts, requested }) => {
      let count = 0;
      let sum = 0;
      let squares = 0;
      for (const { name, amount } of counted) {
        const total = facts.allocatable.get(name) ?? 0;
        if (total === 0) continue;
        const used = Math.min(1, ((requested.get(name) ?? 0) + amount) / total);
        count += 1;
        sum += used;
        squares += used * used;
      }
      return count === 0 ? 0 : best * (1 - Math.sqrt(Math.max(0, squares / count - (sum / count) ** 2)));
    });
  };
}

/**
 * Returns the resources to rate, each with its weight and the amount that the pod needs. An extended resource
 * is left out unless the pod requests it.
 */
function countedFor(pod: PodFacts, resources: Resources, amounts: 'requests' | 'expected') {
  return resources
    .map(({ name, weight = 1 }) => ({ name, weight, amount: pod[amounts].get(name) ?? 0 }))
    .filter(({ name, amount }) => amount > 0 || !name.includes('/'));
}
