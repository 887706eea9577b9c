/** Declares the component that keeps the Node of a witness. */
import type { Declaration } from '../declaration.ts';

export const witness = {
  name: 'witness',
  runsOnWitness: true,
  isEnabled: ({ node }) => node.witness === true,
} as const satisfies Declaration;
