/**
 * The scores with their default weights. A user's preferences count most. The next most important score keeps
 * the pods of one owner on separate machines: on a site with few machines, this separation matters more than
 * an even load.
 */
import type { PluginArguments, PluginName } from '../../../config/scheduler-schema.ts';
import { allocation, balancedAllocation } from './free-resources.ts';
import { imageLocality } from './image-locality.ts';
import { avoidedTaints, preferredNodes } from './node-preferences.ts';
import { preferredPods } from './preferred-pods.ts';
import type { Score } from './score.ts';
import { ownerSpread, preferredSpread } from './spread.ts';

export interface PluginScore {
  /** The name of the Kubernetes plugin by which profiles refer to this score. */
  readonly plugin: PluginName;
  readonly score: Score;
  readonly weight: number;
  /** The part of the plugin's weight that this score gets. Default: 1. */
  readonly share?: number;
}

export function allScores(args: PluginArguments): readonly PluginScore[] {
  return [
    { plugin: 'TaintToleration', score: avoidedTaints, weight: 9 },
    { plugin: 'NodeAffinity', score: preferredNodes(args), weight: 6 },
    { plugin: 'InterPodAffinity', score: preferredPods(args), weight: 6 },
    { plugin: 'PodTopologySpread', score: preferredSpread(args), weight: 6 },
    { plugin: 'PodTopologySpread', score: ownerSpread(args), weight: 6, share: 2 / 3 },
    { plugin: 'NodeResourcesFit', score: allocation(args), weight: 1 },
    { plugin: 'NodeResourcesBalancedAllocation', score: balancedAllocation(args), weight: 1 },
    { plugin: 'ImageLocality', score: imageLocality, weight: 1 },
  ];
}
