/**
 * Converts between revisions and the ids of rows in `revisions`. Each row is one change. Its id consists of
 * the revision and the change's position in that revision (see `tables.ts`).
 */
import { maxChangesInARevision } from './tables.ts';

/** The id of the first change of a revision. */
export function firstId(revision: number): number {
  return revision * maxChangesInARevision;
}

export function revisionOf(id: number): number {
  return Math.floor(id / maxChangesInARevision);
}
