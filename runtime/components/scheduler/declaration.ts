/** Declares the component that chooses a node for each pod. */
import type { Declaration } from '../declaration.ts';

export const scheduler = {
  name: 'scheduler',
  runsOnWitness: false,
  lease: 'workloads',
} as const satisfies Declaration;
