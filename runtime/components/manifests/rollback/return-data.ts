/**
 * Turns the claims of a failed release back to their snapshots. No program of that release may meet the old
 * data, or it would migrate them again. So its pods end first, and the claims stay held until the previous
 * release is applied.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { keyOf, refIn, resources, splitKey } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import {
  snapshotOwnerAnnotation,
  snapshotSetOf,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import {
  holdOf,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { inventoryRef, keysIn } from '../apply/inventory.ts';
import type { KeeperOptions } from '../apply/manifests-keeper.ts';
import { type Handover, type ReleaseData, setsOf } from '../handover/record.ts';
import { annotationOf } from '../objects/annotations.ts';
import { formsOf } from '../objects/forms.ts';
import { parseKey } from '../objects/object-key.ts';
import { subjectOf, subjectOfKey } from '../objects/workloads.ts';
import { claimsToCopy } from '../prepare/listed-claims.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import type { ReleaseRecord, Snapshots } from '../state/state.ts';
import type { DataEnd } from '../trial/outcomes.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { endWorkloads, workloadKinds } from './end-workloads.ts';
import { examineData, findStillOld } from './examine.ts';
import type { DataOutcome } from './kept-objects.ts';

type Options = KeeperOptions & { readonly site: TrialSite };
type Lists = Readonly<Record<'failed' | 'earlier', ManifestList>>;
export type ReturnResult = { readonly kind: 'pending' } | (DataEnd & { readonly outcome?: DataOutcome });

/**
 * Takes one step. Every step can be repeated, also by another leader.
 * @param subjects the objects that have made the release fail; none if an operator has asked
 */
export async function returnData(
  options: Options,
  { snapshots: set }: ReleaseRecord,
  { lists, subjects }: { readonly lists: Lists; readonly subjects: readonly string[] },
): Promise<ReturnResult> {
  const { inventory, site } = options;
  if (set === undefined) return { kind: 'blocked', obstacle: 'it has no snapshots' };
  const snapshots = await site.snapshots();
  const obstacle = await snapshots.findObstacle(set);
  if (obstacle !== null) return { kind: 'blocked', obstacle };
  const newer = await listNewerWorkloads(options, lists, set.claims);
  const steps = [await snapshots.holdClaims(set, inventory), await endWorkloads(options, newer)];
  // Files that have filled the disk would keep the earlier release from starting.
  const hasFilled = set.claims.some((claim) => subjects.includes(`PersistentVolumeClaim ${claim}`));
  const isDisposable = hasFilled || (subjects.length > 0 && 'ifShort');
  if (!steps.every(Boolean) || !(await snapshots.switchClaims(set, { isDisposable })))
    return { kind: 'pending' };
  await releaseAddedClaims(options, set, lists.failed);
  return { ...set, kind: 'done', outcome: { returned: 'all', kept: [] } };
}

/**
 * Like `returnData`, for the claims that were handed over. They are examined before their pods end, so that a
 * release that must stay is not disturbed, and again afterwards.
 */
export async function returnHandovers(
  context: ControllerContext,
  options: Options,
  data: ReleaseData,
  { lists, hasConsent }: { readonly lists: Lists; readonly hasConsent: boolean },
): Promise<ReturnResult> {
  const { inventory, site } = options;
  const { handovers } = data;
  const pods = context.informers.of(resources.pods).lister.all();
  const examine = () => examineData(context, site, data, { pods, hasConsent });
  const first = await examine();
  if (first.obstacle !== null) return { kind: 'blocked', obstacle: first.obstacle };
  const stillOld = findStillOld(handovers, pods);
  const due = handovers.filter((one) => one.done && !stillOld.has(one.claim) && !first.keeps.includes(one));
  const claims = due.filter(({ done }) => !done?.isShared).map(({ claim }) => claim);
  const newer = await listNewerWorkloads(
    options,
    lists,
    due.map(({ claim }) => claim),
  );
  const ending = hasConsent ? newer : newer.filter((one) => due.some(({ writers }) => writers.includes(one)));
  const steps = [
    claims.length === 0 || (await (await site.snapshots()).holdClaims({ id: '', claims }, inventory)),
    await endWorkloads(options, ending),
  ];
  if (!steps.every(Boolean)) return { kind: 'pending' };
  const { returns, keeps, obstacle } = await examine();
  if (obstacle !== null) return { kind: 'blocked', obstacle };
  const sets = setsOf(returns);
  for (const set of sets)
    if (!(await (await site.snapshots()).switchClaims(set, { isDisposable: !hasConsent })))
      return { kind: 'pending' };
  const writersOf = (some: readonly Handover[]) => some.flatMap(({ writers }) => writers);
  return {
    kind: 'done',
    claims: returns.map(({ claim }) => claim),
    madeAt: sets[0]?.madeAt ?? '',
    outcome: { returned: writersOf(returns), kept: writersOf(keeps) },
  };
}

async function listNewerWorkloads({ client, inventory }: Options, lists: Lists, claims: readonly string[]) {
  const namespaces = new Set(claims.map((key) => splitKey(key).namespace));
  return findNewerWorkloads(lists, keysIn(await client.find(inventoryRef(inventory))), namespaces);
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
      refIn(resources.persistentVolumes, { name: claim.spec?.volumeName ?? '' }),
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
    if (isOwn && !keptSets.includes(snapshotSetOf(claim)) && !isDeleted(claim))
      await perform(client, removalOf(resources.persistentVolumeClaims, claim));
    if (restoreIdOf(claim) !== holdOf(inventory)) continue;
    const body = { metadata: { annotations: { [restoreAnnotation]: null } } };
    await client.patch(refIn(resources.persistentVolumeClaims, claim.metadata), { kind: 'merge', body });
  }
}
