/**
 * Finds the claims whose data a release would leave behind while it begins with an empty claim, as after the
 * renaming of a StatefulSet, or with an outdated copy. The builder and the site both use it. Pure.
 */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet } from '../../../kubernetes/api/objects/read-path.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { cloneSourceOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { usedClaims, writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { annotationOf } from '../objects/annotations.ts';
import { subjectOf } from '../objects/workloads.ts';
import { isKept, pruneAnnotation } from '../plan/plan-manifests.ts';
import { claimsIn } from './listed-claims.ts';
import { findMovedMounts } from './moved-mounts.ts';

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
  const moved = findMovedMounts(before, after).filter(({ subject }) => bound.has(subject));
  if (fresh === undefined) return moved;
  // A Job that mounts the old claim can copy its data.
  const settled = new Set([
    ...[...after, ...before.filter(isKept)].flatMap(claimsOf),
    ...before.filter((one) => annotationOf(one, pruneAnnotation) === 'true').map(subjectOf),
  ]);
  const { successor, claim } = fresh;
  const left = [...earlier]
    .filter((subject) => bound.has(subject) && !settled.has(subject))
    .map((subject) => ({
      subject,
      successor,
      title: `${subjectOf(successor)} would start with the empty ${claim}, while nothing uses ${subject} any more.`,
      advice: `Keep the earlier names. To leave the data behind, add "${subject}" to the release’s rule "ignore".`,
    }));
  return [...left, ...moved];
}

/**
 * Finds the claims that a release would exchange for a clone with older files, such as one that an undone
 * release has left.
 * @param bound the site's claims that have a volume
 */
export function findOutdatedClones(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
  bound: readonly ApiObject[],
): readonly Omit<Abandonment, 'successor'>[] {
  const writersIn = (objects: readonly ApiObject[]) =>
    claimsIn(
      objects.filter(({ kind }) => kind !== 'Job' && kind !== 'PersistentVolumeClaim'),
      writtenClaims,
    );
  const [wrote, writes] = [writersIn(before), writersIn(after)];
  return bound.flatMap((clone) => {
    const { namespace, name } = clone.metadata;
    const [key, source] = [keyOf(clone), `${namespace}/${cloneSourceOf(clone)}`];
    if (!writes(key) || wrote(key) || !wrote(source) || writes(source)) return [];
    const subject = `PersistentVolumeClaim ${source}`;
    return {
      subject,
      title: `The release would go on with the clone ${key}, which lacks what was written to ${source} since its copy.`,
      advice: `For a new copy, run "kubectl -n ${namespace} delete pvc ${name}" and "trivet update retry". To leave the newer data behind, add "${subject}" to the release’s rule "ignore".`,
    };
  });
}

function claimsOf(workload: ApiObject): readonly string[] {
  return usedClaims(workload).map((claim) => `PersistentVolumeClaim ${claim}`);
}

function bringsData(claim: ApiObject): boolean {
  return ['volumeName', 'dataSource', 'dataSourceRef'].some((field) => isSet(claim, 'spec', field));
}
