/** Declares the component that serves the logs of deleted pods. */
import type { Declaration } from '../declaration.ts';

export const deletedPods = {
  name: 'deleted-pods',
  hasMethods: true,
} as const satisfies Declaration;
