/**
 * Defaults that depend on when a cluster was created. A cluster keeps the edition of its founder, so a better
 * default reaches new clusters and leaves existing ones unchanged. Every source of configuration overrides
 * these defaults. Pure.
 */
import type { Config } from './schema.ts';

export interface EditionSettings {
  readonly localCopy: NonNullable<Config['cluster']['localCopy']>;
  /** Null if nobody has decided: nothing is blocked, and `status` advises the setting. */
  readonly blockedForPods: readonly string[] | null;
}

/** The index is the edition. Clusters that were created by versions up to 0.2.0 have edition 0. */
const defaults: readonly EditionSettings[] = [
  { localCopy: 'voters', blockedForPods: null },
  { localCopy: 'all', blockedForPods: ['metadata', 'peers'] },
];

export const newestEdition = defaults.length - 1;

/** Returns the values in force. An edition of a later version counts as the newest known one. */
export function editionSettings(
  own: Pick<Config['cluster'], keyof EditionSettings>,
  edition: number,
): EditionSettings {
  const { localCopy, blockedForPods } = defaults[Math.min(edition, newestEdition)]!;
  return { localCopy: own.localCopy ?? localCopy, blockedForPods: own.blockedForPods ?? blockedForPods };
}

/** Missing or damaged text counts as edition 0. */
export function parseEdition(text: string | null): number {
  return /^\d{1,6}$/.test(text ?? '') ? Number(text) : 0;
}
