/** Declares the component that stops the pods before a shutdown. */
import type { Declaration } from '../declaration.ts';

export const power = {
  name: 'power',
  hasMethods: true,
} as const satisfies Declaration;
