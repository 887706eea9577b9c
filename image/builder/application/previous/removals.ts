/** Describes what an update does with the objects that the new version lacks. Pure. */

export interface Removals {
  /** The file of the earlier version. */
  readonly previous: string;
  readonly deleted: readonly RemovedObject[];
  readonly kept: readonly RemovedObject[];
}

export interface RemovedObject {
  /** Such as `Deployment.apps shop/web`. */
  readonly object: string;
  /** Says what happens to data; '' if the object has none. */
  readonly note: string;
}

export function describeRemovals({ previous, deleted, kept }: Removals): string {
  const lineOf = ({ object, note }: RemovedObject): string => `  ${object}${note && ` (${note})`}`;
  return [
    `An update from ${previous} deletes${deleted.length === 0 ? ' nothing.' : ':'}`,
    ...deleted.map(lineOf),
    ...(kept.length === 0
      ? []
      : ['These objects stay at each site, although the recipe no longer has them:']),
    ...kept.map(lineOf),
  ].join('\n');
}
