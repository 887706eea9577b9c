/** Declares the component that runs HorizontalPodAutoscalers. */
import type { Declaration } from '../declaration.ts';

export const autoscaler = {
  name: 'autoscaler',
  startsAfterPods: true,
  runsOnWitness: false,
} as const satisfies Declaration;
