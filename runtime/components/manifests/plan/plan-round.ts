/** Plans one pass over a list: its charts and objects, and how a trial changes that plan. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { helmReleasesIn, runsIn } from '../apply/inventory.ts';
import { parseKey } from '../objects/object-key.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { isJob } from './job-runs.ts';
import { orderWriters } from './order-writers.ts';
import { planHelmReleases } from './plan-helm-releases.ts';
import { withoutExpiry } from './plan-hook.ts';
import { holdsData, isPartOf, planManifests, steersTraffic, type WantedObject } from './plan-manifests.ts';
import { planUndo, standsForData } from './plan-undo.ts';
import { deletesClaims, retainingClaims } from './retaining-claims.ts';
import type { KeepMode, RoundFacts, RoundPlan } from './round.ts';

export function planRound(list: ManifestList, mode: KeepMode, facts: RoundFacts): RoundPlan {
  const plan = mode === 'restored' ? planUndo(list, facts) : planRelease(list, mode, facts);
  const { waits, stops } = orderWriters(plan, facts, facts.pods);
  const held = plan.helmReleases.flatMap((helmRelease) => helmRelease.held).map((key) => parseKey(key).kind);
  // Its successor may still wait for a hook.
  const goesAtOnce = (live: ApiObject | null): boolean =>
    live !== null && steersTraffic(live.kind) && !standsForData(live) && !held.includes(live.kind);
  const deferred = facts.dropped.filter(({ live }) =>
    mode === 'trial' ? !goesAtOnce(live) : mode === 'pruning' && live && holdsData(live),
  );
  const unpruned = new Set([...deferred, ...stops].map(({ key }) => key));
  return {
    ...plan,
    applies: plan.applies.filter(({ key }) => !waits.some(({ what }) => what === key)),
    problems: [...plan.problems, ...waits],
    urgentRemovals: [...plan.urgentRemovals, ...stops],
    removals: plan.removals.filter(({ key }) => !unpruned.has(key)),
  };
}

function planRelease({ origin, mayBeEmpty }: ManifestList, mode: KeepMode, facts: RoundFacts): RoundPlan {
  const { setId, dropped, shared, inventory } = facts;
  const wanted = facts.wanted.map((one) => {
    const lacksPolicy = mode === 'proven' && deletesClaims(one.manifest) && !deletesClaims(one.live);
    return lacksPolicy ? { ...one, appliedVersion: null } : one;
  });
  const helmReleases = planHelmReleases(wanted, origin, helmReleasesIn(inventory));
  const held = new Set(helmReleases.flatMap((helmRelease) => helmRelease.held));
  const runs = { origin, started: runsIn(inventory) };
  const plan = planManifests(setId, wanted, dropped, shared, runs, held, mayBeEmpty);
  const applies = plan.applies.map((one) => {
    // A failed Job that has deleted itself would count as succeeded.
    if (one.job && mode === 'trial') return { ...one, body: withoutExpiry(one.body) };
    return mode === 'proven' ? one : { ...one, body: retainingClaims(one.body) };
  });
  const own = wanted.filter(({ key, live }) => !held.has(key) && live !== null && isPartOf(live, setId));
  const expiries = mode === 'trial' ? [] : own.flatMap(expiryOf);
  return { ...plan, applies, helmReleases, expiries, urgentRemovals: [], spared: [] };
}

function expiryOf({ manifest, place, live }: WantedObject): RoundPlan['expiries'] {
  const field = 'ttlSecondsAfterFinished';
  const isDue = isJob(manifest) && isSet(manifest, 'spec', field) && !isSet(live, 'spec', field);
  return place && isDue ? [{ place, body: { spec: { [field]: objectAt(manifest, 'spec')[field] } } }] : [];
}
