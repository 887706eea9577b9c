/** Declares the component that records with whom pods talk during a trial. */
import type { Declaration } from '../declaration.ts';

export const contacts = { name: 'contacts', runsOnWitness: false } as const satisfies Declaration;
