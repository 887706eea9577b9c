/** Declares the component that keeps `cluster.address` on one node. */
import type { Declaration } from '../declaration.ts';

export const clusterAddress = {
  name: 'cluster-address',
  isEnabled: ({ cluster }) => cluster.address !== undefined,
} as const satisfies Declaration;
