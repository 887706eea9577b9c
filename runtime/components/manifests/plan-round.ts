/** Plans one pass over a list: its charts and objects, and how a trial or an undo changes that plan. Pure. */

import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { isSet, objectAt } from '../../kubernetes/api/objects/read-path.ts';
import type { ObjectRef } from '../../kubernetes/client/object-ref.ts';
import { eventsOf } from './hooks/annotations.ts';
import { contentOf, isTask, withoutExpiry } from './hooks/plan-hook.ts';
import { isTemporary, planReleases, type Release } from './hooks/plan-releases.ts';
import { type InventoryContent, releasesIn, runsIn } from './inventory.ts';
import { isJob, nameRun, runOf } from './job-runs.ts';
import type { ManifestList } from './manifest-list.ts';
import type { Observation } from './observe.ts';
import {
  holdsData,
  isPartOf,
  isTerminating,
  type ManifestsPlan,
  planManifests,
  type Removal,
  type WantedObject,
} from './plan-manifests.ts';

/**
 * `trial`: nothing is pruned. `restored`: the list is back after an undo, so its Jobs and hooks have run
 * already, and nothing that holds data is deleted or turned back.
 */
export type KeepMode = 'proven' | 'trial' | 'restored';

export interface RoundFacts extends Observation {
  readonly setId: string;
  readonly inventory: ApiObject | null;
  /** The keys in the inventories of the other lists. */
  readonly shared: ReadonlySet<string>;
}

export interface RoundPlan extends ManifestsPlan {
  readonly releases: readonly Release[];
  /**
   * These objects of an undone release go first, because they could change data, refuse the old objects, or
   * hold their ports.
   */
  readonly urgentRemovals: readonly Removal[];
  /** Merge patches that give Jobs their `ttlSecondsAfterFinished` after the trial. */
  readonly expiries: readonly { readonly place: ObjectRef; readonly body: object }[];
}

export function planRound(list: ManifestList, mode: KeepMode, facts: RoundFacts): RoundPlan {
  if (mode === 'restored') return planRestore(list, facts);
  const { origin, mayBeEmpty } = list;
  const { setId, wanted, left, shared, inventory } = facts;
  const releases = planReleases(wanted, origin, releasesIn(inventory));
  const held = new Set(releases.flatMap((release) => release.held));
  const plan = planManifests(
    setId,
    wanted,
    left,
    shared,
    { origin, started: runsIn(inventory) },
    held,
    mayBeEmpty,
  );
  if (mode === 'proven') {
    const own = wanted.filter(({ key, live }) => !held.has(key) && live !== null && isPartOf(live, setId));
    return { ...plan, releases, urgentRemovals: [], expiries: own.flatMap(expiryOf) };
  }
  // A failed Job that has deleted itself would count as succeeded.
  const applies = plan.applies.map((one) => (one.job ? { ...one, body: withoutExpiry(one.body) } : one));
  return { ...plan, applies, releases, urgentRemovals: [], removals: [], expiries: [] };
}

function expiryOf({ manifest, place, live }: WantedObject): RoundPlan['expiries'] {
  const field = 'ttlSecondsAfterFinished';
  const isDue = isJob(manifest) && isSet(manifest, 'spec', field) && !isSet(live, 'spec', field);
  return place && isDue ? [{ place, body: { spec: { [field]: objectAt(manifest, 'spec')[field] } } }] : [];
}

/**
 * The inventory records all runs as finished, so that an earlier version of Trivet does not repeat them
 * either.
 */
function planRestore({ origin, mayBeEmpty }: ManifestList, facts: RoundFacts): RoundPlan {
  const { setId, wanted, shared, inventory } = facts;
  const releases = planReleases(wanted, origin, finishReleases(wanted, origin, releasesIn(inventory)));
  const hooks = new Set(releases.flatMap((release) => release.held));
  for (const { key } of wanted.filter(isReplacedHook)) hooks.delete(key);
  const jobs = wanted.filter(({ key, manifest }) => isJob(manifest) && !hooks.has(key));
  const started = new Map(jobs.map(({ key, manifest }) => [key, nameRun(manifest, origin).run]));
  const stay = wanted.filter(({ live }) => live !== null && live.kind !== 'Namespace' && holdsData(live));
  const held = new Set([...hooks, ...started.keys(), ...stay.map(({ key }) => key)]);
  // The inventory forgets these objects, because the next release would otherwise prune them.
  const left = facts.left.filter(({ live }) => live === null || !(holdsData(live) || live.kind === 'Secret'));
  const plan = planManifests(setId, wanted, left, shared, { origin, started }, held, mayBeEmpty);
  const ownRuns = [...started.values(), ...releases.map(({ progress }) => progress.run)];
  const foreignRuns = wanted.flatMap(({ key, place, live }) => {
    const isForeign = runOf(live) !== '' && !ownRuns.some((run) => runOf(live).includes(run));
    const goes = place && live && isTask(live) && isForeign && isPartOf(live, setId) && !isTerminating(live);
    return goes ? { key, place, uid: live.metadata.uid ?? '' } : [];
  });
  const { urgent = [], other = [] } = Object.groupBy(plan.removals, ({ place }) =>
    ['batch', 'admissionregistration.k8s.io'].includes(place.group) || place.resource === 'services'
      ? 'urgent'
      : 'other',
  );
  const applies = plan.applies.map((apply) => ({ ...apply, body: retainingClaims(apply.body) }));
  return {
    ...plan,
    applies,
    releases,
    urgentRemovals: [...foreignRuns, ...urgent],
    removals: other,
    expiries: [],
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
function finishReleases(
  wanted: readonly WantedObject[],
  origin: string,
  recorded: InventoryContent['releases'],
): InventoryContent['releases'] {
  return new Map(
    planReleases(wanted, origin, recorded).map(({ name, progress }) => [
      name,
      progress.action === 'install' ? progress : { ...progress, done: progress.total },
    ]),
  );
}

/** An undo can lower the number of replicas, and must not delete their claims. */
function retainingClaims(body: ApiObject): ApiObject {
  const policy = objectAt(body, 'spec', 'persistentVolumeClaimRetentionPolicy');
  if (body.kind !== 'StatefulSet' || policy.whenScaled !== 'Delete') return body;
  const persistentVolumeClaimRetentionPolicy = { ...policy, whenScaled: 'Retain' };
  return { ...body, spec: { ...objectAt(body, 'spec'), persistentVolumeClaimRetentionPolicy } };
}
