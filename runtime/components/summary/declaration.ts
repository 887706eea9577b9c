/** Declares the component that tells the screen and the status page how the application is. */
import type { Declaration } from '../declaration.ts';

export const summary = {
  name: 'summary',
  startsAfterPods: true,
  hasMethods: true,
} as const satisfies Declaration;
