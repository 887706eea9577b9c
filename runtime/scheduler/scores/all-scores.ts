/**
 * The scores with their weights. A user's preferences count most. The next most important score keeps the
 * pods of one owner on separate machines: on a site with few machines, this is worth more than equal load.
 */
import { balancedAllocation, leastAllocated } from './free-resources.ts';
import { imageLocality } from './image-locality.ts';
import { avoidedTaints, preferredNodes } from './node-preferences.ts';
import { preferredPods } from './preferred-pods.ts';
import type { Score } from './score.ts';
import { ownerSpread, preferredSpread } from './spread.ts';

export const allScores: readonly (readonly [Score, number])[] = [
  [avoidedTaints, 9],
  [preferredNodes, 6],
  [preferredPods, 6],
  [preferredSpread, 6],
  [ownerSpread, 4],
  [leastAllocated, 1],
  [balancedAllocation, 1],
  [imageLocality, 1],
];
