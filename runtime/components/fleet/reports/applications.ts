/** Describes the site's applications for its report. */

import type { Problem } from '../../../base/problems/problem.ts';
import { bySeverity } from '../../../base/problems/problem.ts';
import { versionOf } from '../../../kubernetes/api/image-versions.ts';
import type { PodSpec } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { idOf, isOfWorkload, isReady, ownerOf, type Workloads } from '../../problems/application-problems.ts';
import type { Delays } from '../../problems/delays.ts';
import { type Circumstances, observeWorkloads } from '../../problems/observed-workloads.ts';
import { asStarting, withApplications } from '../../problems/site-problems.ts';
import type { Report } from '../format/report.ts';

export interface WatchedWorkloads {
  readonly workloads: Workloads;
  /** For the problems of workloads that the leading node has not listed yet. */
  readonly delays: Delays;
}

/** Further workloads are left out, so that a report stays small. */
const maxCharacters = 16_000;

/** Problems of health come first within a severity, because a long list is cut and waves need them. */
export function reportedProblems(
  shown: readonly Problem[],
  { workloads, delays }: WatchedWorkloads,
  circumstances: Circumstances = { now: 0, offline: [] },
): readonly Problem[] {
  const all = withApplications(shown, observeWorkloads(workloads, circumstances));
  const due = new Map(delays.look(all.filter(isOfWorkload)).map((one) => [one.key, one]));
  return all
    .map((one) =>
      isOfWorkload(one) && one.since === undefined ? (due.get(one.key) ?? asStarting(one)) : one,
    )
    .sort((one, other) => bySeverity(one, other) || Number(other.isHealth) - Number(one.isHealth));
}

export function listImages({
  deployments,
  statefulSets,
  daemonSets,
  pods,
}: Workloads): NonNullable<Report['applications']> {
  const podsOf = Map.groupBy(pods.filter(isReady), (pod) => idOf(ownerOf(pod)));
  const kinds = { Deployment: deployments, StatefulSet: statefulSets, DaemonSet: daemonSets };
  const all = Object.entries(kinds).flatMap(([kind, sets]) =>
    sets.map(({ metadata, spec }) => {
      const name = idOf({ kind, namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' });
      const running = imagesOf(podsOf.get(name)?.map((pod) => pod.spec) ?? []);
      const version = versionOf(metadata);
      return { name, images: imagesOf([spec?.template?.spec]), running, ...(version && { version }) };
    }),
  );
  let characters = 0;
  return all
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .filter((one) => {
      characters += JSON.stringify(one).length;
      return characters <= maxCharacters;
    });
}

function imagesOf(specs: readonly (PodSpec | undefined)[]): string[] {
  return [
    ...new Set(specs.flatMap((spec) => spec?.containers ?? []).flatMap(({ image }) => image ?? [])),
  ].sort();
}
