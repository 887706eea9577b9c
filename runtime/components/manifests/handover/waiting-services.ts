/**
 * As under Docker Compose, a changed service ends before the one-time service that it waits for. Otherwise
 * its old program would meet the migrated database. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf, composeHelmRelease, eventsOf, helmReleaseAnnotation } from '../objects/annotations.ts';
import { subjectOf } from '../objects/workloads.ts';
import { isTask } from '../plan/plan-hook.ts';

/** @param changed the subjects of the workloads with a new template */
export function waitingServices(
  objects: readonly ApiObject[],
  changed: readonly string[],
): readonly string[] {
  const chartOf = (object: ApiObject): string => annotationOf(object, helmReleaseAnnotation);
  const migrating = new Set(
    objects
      .filter((one) => isTask(one) && eventsOf(one).includes('pre-upgrade'))
      .map(chartOf)
      .filter((name) => name.endsWith(`/${composeHelmRelease}`)),
  );
  return objects
    .filter((one) => migrating.has(chartOf(one)))
    .map(subjectOf)
    .filter((subject) => changed.includes(subject));
}
