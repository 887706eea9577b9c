/** Plans one pass over a list that is back after an undo. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { helmReleasesIn, type InventoryContent } from '../apply/inventory.ts';
import { annotationOf, eventsOf } from '../objects/annotations.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { isJob, nameRun, runOf } from './job-runs.ts';
import { isTemporary, planHelmReleases } from './plan-helm-releases.ts';
import { contentOf, isTask } from './plan-hook.ts';
import { holdsData, isPartOf, planManifests, pruneAnnotation, type WantedObject } from './plan-manifests.ts';
import { retainingClaims } from './retaining-claims.ts';
import type { RoundFacts, RoundPlan } from './round.ts';

/** The inventory records all runs as finished, so that no later round repeats them. */
export function planUndo({ origin, mayBeEmpty }: ManifestList, facts: RoundFacts): RoundPlan {
  const { setId, wanted, shared, inventory } = facts;
  const helmReleases = planHelmReleases(
    wanted,
    origin,
    finishHelmReleases(wanted, origin, helmReleasesIn(inventory)),
  );
  const hooks = new Set(helmReleases.flatMap((helmRelease) => helmRelease.held));
  for (const { key } of wanted.filter(isReplacedHook)) hooks.delete(key);
  const jobs = wanted.filter(({ key, manifest }) => isJob(manifest) && !hooks.has(key));
  const started = new Map(jobs.map(({ key, manifest }) => [key, nameRun(manifest, origin).run]));
  const stay = wanted.filter(({ live }) => live !== null && live.kind !== 'Namespace' && holdsData(live));
  const held = new Set([...hooks, ...started.keys(), ...stay.map(({ key }) => key)]);
  // The inventory forgets these objects, because the next release would otherwise prune them.
  const dropped = facts.dropped.filter(
    ({ live }) => live === null || !(holdsData(live) || live.kind === 'Secret' || standsForData(live)),
  );
  const plan = planManifests(setId, wanted, dropped, shared, { origin, started }, held, mayBeEmpty);
  const ownRuns = [...started.values(), ...helmReleases.map(({ progress }) => progress.run)];
  const foreignRuns = wanted.flatMap(({ key, place, live }) => {
    const isForeign = runOf(live) !== '' && !ownRuns.some((run) => runOf(live).includes(run));
    const goes = place && live && isTask(live) && isForeign && isPartOf(live, setId) && !isDeleted(live);
    return goes ? { key, place, uid: live.metadata.uid ?? '' } : [];
  });
  const { urgent = [], other = [] } = Object.groupBy(plan.removals, ({ place }) =>
    ['batch', 'admissionregistration.k8s.io'].includes(place.group) || place.resource === 'services'
      ? 'urgent'
      : 'other',
  );
  const applies = plan.applies.map((apply) => ({
    ...apply,
    body: retainingClaims(apply.body),
  }));
  return {
    ...plan,
    applies,
    helmReleases,
    urgentRemovals: [...foreignRuns, ...urgent],
    removals: other,
    expiries: [],
    spared: facts.dropped.filter(({ live }) => standsForData(live)).map(({ key }) => key),
  };
}

/**
 * Charts often make their ConfigMaps and Secrets hooks, so that a migration can read them. The workloads read
 * them too. Such a hook is applied only once, because the apply removes the run of the undone release.
 */
function isReplacedHook(hook: WantedObject): boolean {
  const { manifest, live } = hook;
  const runsAt = (action: string): boolean => eventsOf(manifest).some((event) => event.endsWith(action));
  if (isTask(manifest) || isTemporary(hook) || !runsAt('upgrade')) return false;
  if (live === null) return runsAt('install');
  return runOf(live) !== '' && !runOf(live).startsWith(contentOf(manifest));
}

/** An installation that was never complete still needs its hooks. */
function finishHelmReleases(
  wanted: readonly WantedObject[],
  origin: string,
  recorded: InventoryContent['helmReleases'],
): InventoryContent['helmReleases'] {
  return new Map(
    planHelmReleases(wanted, origin, recorded).map(({ name, progress }) => [
      name,
      progress.action === 'install' ? progress : { ...progress, done: progress.total },
    ]),
  );
}

/**
 * Whether a custom object probably stands for data: by its kind, or because its operator has something to
 * delete with it. Others, such as routes and policies, must go, or the undo would repair nothing.
 */
export function standsForData(live: ApiObject | null): boolean {
  if (!live?.apiVersion.includes('.') || annotationOf(live, pruneAnnotation) === 'true') return false;
  const hasFinalizer = !live.apiVersion.includes('.k8s.io/') && Boolean(live.metadata.finalizers?.length);
  return (
    hasFinalizer || /(Snapshot|SnapshotContent|Backup|Bucket|Topic|Database|Volume|Cluster)$/.test(live.kind)
  );
}
