/**
 * Turns the claims of a failed release back to their snapshots. No program of that release may meet the old
 * data, or it would migrate them again. So its pods end first, and the claims stay held until the previous
 * release is applied.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import {
  keyOf,
  type ResourceName,
  refIn,
  resources,
  splitKey,
} from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import {
  snapshotOwnerAnnotation,
  snapshotSetOf,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { annotationOf } from '../../../kubernetes/controllers/volumes/local-state.ts';
import {
  holdOf,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { hasEnded, idOf, ownerOf } from '../../problems/application-problems.ts';
import { claimsToCopy } from '../claims/listed-claims.ts';
import { formsOf } from '../hooks/forms.ts';
import { inventoryRef, keysIn, setIdOf } from '../inventory.ts';
import type { ManifestList } from '../manifest-list.ts';
import type { KeeperOptions } from '../manifests-keeper.ts';
import { parseKey } from '../object-key.ts';
import { isPartOf, isTerminating } from '../plan-manifests.ts';
import { spareData } from '../spare-data.ts';
import type { ReleaseRecord, Snapshots } from './state.ts';
import type { TrialSite } from './trial-site.ts';
import { subjectOf, subjectOfKey } from './workloads.ts';

type Options = KeeperOptions & { readonly site: TrialSite };
type Lists = Readonly<Record<'failed' | 'earlier', ManifestList>>;
export type ReturnResult =
  | { readonly kind: 'pending' | 'done' }
  | { readonly kind: 'blocked'; readonly obstacle: string };

const workloadKinds: Readonly<Record<string, ResourceName>> = {
  Deployment: resources.deployments,
  StatefulSet: resources.statefulSets,
  DaemonSet: resources.daemonSets,
  ReplicaSet: resources.replicaSets,
  CronJob: resources.cronJobs,
  Job: resources.jobs,
  Pod: resources.pods,
};

/** Takes one step. Every step can be repeated, also by another leader. */
export async function returnData(
  options: Options,
  { snapshots: set }: ReleaseRecord,
  lists: Lists,
): Promise<ReturnResult> {
  const { client, inventory, site } = options;
  if (set === undefined) return { kind: 'blocked', obstacle: 'it has no snapshots' };
  const snapshots = await site.snapshots();
  const obstacle = await snapshots.findObstacle(set);
  if (obstacle !== null) return { kind: 'blocked', obstacle };
  const namespaces = new Set(set.claims.map((key) => splitKey(key).namespace));
  const newer = findNewerWorkloads(lists, keysIn(await client.find(inventoryRef(inventory))), namespaces);
  const steps = [await snapshots.holdClaims(set, inventory), await endWorkloads(options, newer)];
  if (!steps.every(Boolean) || !(await snapshots.switchClaims(set))) return { kind: 'pending' };
  await releaseAddedClaims(options, set, lists.failed);
  return { kind: 'done' };
}

/**
 * The claims that came after the snapshots have only discarded writes, which the next release must not find.
 * Their volumes stay, like the newer ones of the other claims.
 */
async function releaseAddedClaims({ client }: Options, set: Snapshots, failed: ManifestList): Promise<void> {
  const { items } = await client.list({ ...resources.persistentVolumeClaims, namespace: '' });
  const added = claimsToCopy(failed.objects.flatMap(formsOf), items).filter(
    (key) => !set.claims.includes(key),
  );
  for (const claim of items.filter((one) => added.includes(keyOf(one)))) {
    const volume = await client.find(
      refIn(resources.persistentVolumes, { name: stringAt(claim, 'spec', 'volumeName') }),
    );
    const isOwn = volume !== null && claimOf(volume)?.uid === claim.metadata.uid;
    // A repair may begin to use a claim that is older than the snapshots of its stopped predecessor.
    if (!isOwn || String(claim.metadata.creationTimestamp) < set.madeAt) continue;
    const body = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
    await client.patch(refIn(resources.persistentVolumes, volume.metadata), { kind: 'merge', body });
    await perform(client, removalOf(resources.persistentVolumeClaims, claim));
  }
}

/**
 * Returns the subjects of all Jobs, and of the new and changed workloads beside the claims. Those in other
 * namespaces stay, because the site may need them to start any pod.
 * @param keys those of the inventory, which also has the workloads of stopped releases
 */
function findNewerWorkloads(
  { failed, earlier }: Lists,
  keys: readonly string[],
  namespaces: ReadonlySet<string>,
) {
  const podsOf = ({ objects }: ManifestList) => {
    const groups = Map.groupBy(objects.flatMap(formsOf), subjectOf);
    const templateOf = (one: ApiObject) => {
      const spec = objectAt(one, 'spec');
      return [spec.template ?? spec.jobTemplate ?? spec, spec.volumeClaimTemplates && spec.replicas];
    };
    return new Map([...groups].map(([subject, forms]) => [subject, forms.map(templateOf)]));
  };
  const [before, after] = [podsOf(earlier), podsOf(failed)];
  return [...new Set([...after.keys(), ...keys.map(subjectOfKey)])].filter((subject) => {
    const { kind, namespace } = parseKey(subject);
    const isOld =
      before.has(subject) &&
      isDeepStrictEqual(before.get(subject), after.get(subject) ?? before.get(subject));
    return kind === 'Job' || (Object.hasOwn(workloadKinds, kind) && namespaces.has(namespace) && !isOld);
  });
}

/**
 * Deletes the workloads, because a rolling update would keep pods of the failed release. Returns whether
 * their pods have ended, except on offline nodes.
 */
async function endWorkloads(
  { client, inventory, site }: Options,
  subjects: readonly string[],
): Promise<boolean> {
  const ending = new Set(subjects);
  let wereGone = true;
  for (const subject of subjects) {
    const { kind, namespace, name } = parseKey(subject);
    const ref = { ...workloadKinds[kind]!, namespace, name };
    const live = await client.find(ref);
    if (live !== null && !isPartOf(live, setIdOf(inventory))) ending.delete(subject);
    else if (live !== null && !isTerminating(live)) {
      const { uid = '' } = live.metadata;
      await spareData(client, new Set([uid]), true);
      await perform(client, { kind: 'remove', ref, options: { uid, propagation: 'Background' } });
      wereGone = false;
    }
  }
  const namespaces = new Set([...ending].map((subject) => parseKey(subject).namespace));
  const pods = await Promise.all(
    [...namespaces].map((namespace) => client.list({ ...resources.pods, namespace })),
  );
  const runs = pods
    .flatMap(({ items }) => items)
    .some((pod) => {
      const owner = idOf(ownerOf(pod));
      const isEnding = ending.has(owner) || ending.has(owner.replace(/^Job (.+)-\d+$/, 'CronJob $1'));
      return isEnding && !hasEnded(pod) && site.isOnline(stringAt(pod, 'spec', 'nodeName'));
    });
  return wereGone && !runs;
}

/**
 * Lets pods use the held claims again, and deletes the list's outdated snapshots. Call it after a round, and
 * never during a return. It sends no requests while there is nothing to do.
 */
export async function settleSnapshots(
  { informers }: ControllerContext,
  { client, inventory }: KeeperOptions,
  keptSets: readonly (string | undefined)[],
): Promise<void> {
  for (const claim of informers.of(resources.persistentVolumeClaims).lister.all()) {
    const isOwn = snapshotSetOf(claim) !== '' && annotationOf(claim, snapshotOwnerAnnotation) === inventory;
    if (isOwn && !keptSets.includes(snapshotSetOf(claim)) && !isTerminating(claim))
      await perform(client, removalOf(resources.persistentVolumeClaims, claim));
    if (restoreIdOf(claim) !== holdOf(inventory)) continue;
    const body = { metadata: { annotations: { [restoreAnnotation]: null } } };
    await client.patch(refIn(resources.persistentVolumeClaims, claim.metadata), { kind: 'merge', body });
  }
}
