/**
 * Orders the steps by which a claim passes from one workload to another, in a release or in its undo. The
 * old writer has ended before the new one is applied. Pure.
 */
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { isSet, listAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { cloneSourceOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { hasEnded, idOf, ownerOf } from '../../problems/application-problems.ts';
import type { Refusal } from '../apply/inventory.ts';
import { subjectOfKey } from '../objects/workloads.ts';
import type { Observation } from './observe.ts';
import type { ManifestsPlan, Removal, WantedObject } from './plan-manifests.ts';

export interface WriterOrder {
  /** These workloads are not applied yet. */
  readonly waits: readonly Refusal[];
  /** These dropped workloads are deleted now, even during a trial. */
  readonly stops: readonly Removal[];
}

/** Returns the claims to which a workload begins to write. */
export function gainedClaims({ manifest, live }: Pick<WantedObject, 'manifest' | 'live'>): readonly string[] {
  const before = writtenClaims(live);
  return writtenClaims(manifest).filter((claim) => !before.includes(claim));
}

/**
 * Returns the sources of the new clones that a workload begins to write to. A clone is copied for its first
 * pod, and must have the last writes of the old writer.
 */
function copiedClaims(
  workload: Pick<WantedObject, 'manifest' | 'live'>,
  wanted: readonly WantedObject[],
): readonly string[] {
  const gained = gainedClaims(workload);
  if (gained.length === 0) return [];
  const namespace = workload.manifest.metadata.namespace || 'default';
  const declared = wanted
    .filter(({ live }) => !isSet(live, 'spec', 'volumeName'))
    .filter(({ key }) => gained.some((claim) => key === `PersistentVolumeClaim ${claim}`))
    .map(({ manifest }) => manifest);
  return [...declared, ...listAt(workload.manifest, 'spec', 'volumeClaimTemplates')]
    .map(cloneSourceOf)
    .flatMap((source) => (source ? `${namespace}/${source}` : []));
}

/** @param pods those of the namespaces that have `gainedClaims` */
export function orderWriters(
  { applies, removals }: ManifestsPlan,
  { wanted, dropped }: Observation,
  pods: readonly Pod[],
): WriterOrder {
  const gains = applies.flatMap((apply) =>
    [...gainedClaims(apply), ...copiedClaims(apply, wanted)].map((claim) => ({ what: apply.key, claim })),
  );
  const removed = new Set(removals.map(({ key }) => key));
  const ending = dropped.filter(({ key, live }) => removed.has(key) || isDeleted(live));
  const podsOf = Map.groupBy(
    pods.filter((pod) => !hasEnded(pod)),
    (pod) => idOf(ownerOf(pod)),
  );
  const losses = [...wanted, ...ending.map((one) => ({ ...one, manifest: null }))]
    // A Job ends by itself, and a migration must not be interrupted.
    .filter(({ live }) => live?.kind !== 'Job')
    .flatMap(({ key, live, manifest }) => {
      const own = (podsOf.get(subjectOfKey(key)) ?? []).map((pod) => ({ ...pod, kind: 'Pod' }));
      const kept = writtenClaims(manifest);
      return [live, ...own]
        .flatMap(writtenClaims)
        .flatMap((claim) => (kept.includes(claim) ? [] : { key, claim }));
    });
  const losers = Map.groupBy(losses, ({ claim }) => claim);
  const handovers = gains.flatMap(({ what, claim }) =>
    (losers.get(claim) ?? []).flatMap(({ key }) => (key === what ? [] : { what, claim, key })),
  );
  return {
    waits: [...new Map(handovers.map((one) => [one.what, one])).values()].map(({ what, claim, key }) => ({
      what,
      reason: `It waits until ${subjectOfKey(key)} has stopped writing to the PVC ${claim}.`,
    })),
    stops: removals
      .filter(({ key }) => handovers.some((one) => one.key === key))
      .map((one) => ({ ...one, awaitsPods: true })),
  };
}
