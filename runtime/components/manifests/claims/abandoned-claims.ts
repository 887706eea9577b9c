/**
 * Finds the claims whose data a release would leave behind while it begins with an empty claim, as after the
 * renaming of a StatefulSet. The builder and the site both use it. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { usedClaims } from '../../claim-use.ts';
import { isKept, pruneAnnotation } from '../plan-manifests.ts';
import { subjectOf } from '../trial/workloads.ts';

export interface Abandonment {
  /** Such as `PersistentVolumeClaim shop/data-db-0`. */
  readonly subject: string;
  readonly title: string;
  readonly advice: string;
  /** The workload that gets the empty claim. */
  readonly successor: ApiObject;
}

/** @param bound the subjects of the site's bound claims. Default: those that `before` uses or has. */
export function findAbandoned(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
  bound: ReadonlySet<string> = new Set([...before.flatMap(claimsOf), ...before.map(subjectOf)]),
): readonly Abandonment[] {
  const isLasting = ({ kind }: ApiObject): boolean => kind !== 'Job';
  const earlier = new Set(before.filter(isLasting).flatMap(claimsOf));
  const known = new Set([...earlier, ...bound, ...after.filter(bringsData).map(subjectOf)]);
  const [fresh] = after
    .filter(isLasting)
    .flatMap((successor) =>
      claimsOf(successor).flatMap((claim) => (known.has(claim) ? [] : { successor, claim })),
    );
  if (fresh === undefined) return [];
  // A Job that mounts the old claim can copy its data.
  const settled = new Set([
    ...[...after, ...before.filter(isKept)].flatMap(claimsOf),
    ...before
      .filter((one) => stringAt(one, 'metadata', 'annotations', pruneAnnotation) === 'true')
      .map(subjectOf),
  ]);
  const { successor, claim } = fresh;
  return [...earlier]
    .filter((subject) => bound.has(subject) && !settled.has(subject))
    .map((subject) => ({
      subject,
      successor,
      title: `${subjectOf(successor)} would start with the empty ${claim}, while nothing uses ${subject} any more.`,
      advice: `Keep the earlier names. To leave the data behind, add "${subject}" to the release’s rule "ignore".`,
    }));
}

function claimsOf(workload: ApiObject): readonly string[] {
  return usedClaims(workload).map((claim) => `PersistentVolumeClaim ${claim}`);
}

function bringsData(claim: ApiObject): boolean {
  return ['volumeName', 'dataSource', 'dataSourceRef'].some((field) => isSet(claim, 'spec', field));
}
