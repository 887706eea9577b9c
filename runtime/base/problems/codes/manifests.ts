/** The codes for problems of manifests and releases. */
import type { Entries } from '../entry.ts';

export const manifestCodes = {
  ManifestNotApplied: {
    isHealth: true,
    help: 'The API has refused an object of the manifests. Correct the field that the message names.',
  },
} as const satisfies Entries;
