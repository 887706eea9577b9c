/** Reads and marks claims, and stops their pods. */

import { AdminRefusal } from '../../admin/server.ts';
import { backoff } from '../../base/backoff.ts';
import { pause } from '../../base/clock.ts';
import type { ApiObject, ClaimObject, PodObject, Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ObjectRef } from '../../kubernetes/client/object-ref.ts';
import { keyOf, refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../kubernetes/client/writes.ts';
import { isVolumeOf } from '../../kubernetes/controllers/volumes/find-volume.ts';
import {
  replacementAnnotation,
  replacementIdOf,
} from '../../kubernetes/controllers/volumes/restore-marks.ts';
import type { ComponentContext } from '../component.ts';
import { hasController, uses } from './volumes/plan-volumes.ts';

type ClaimContext = Pick<ComponentContext, 'client' | 'clock'>;

export function claimRefOf({
  namespace = '',
  name = '',
}: {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}) {
  return refIn(resources.persistentVolumeClaims, { namespace, name });
}

export function volumeRefOf(claim: ClaimObject) {
  return refIn(resources.persistentVolumes, { name: claim.spec?.volumeName ?? '' });
}

/** Returns null unless the claim is bound to the volume that it names. */
export async function findVolumeOf(client: ApiClient, claim: ClaimObject): Promise<ApiObject | null> {
  const volume = claim.spec?.volumeName ? await client.find(volumeRefOf(claim)) : null;
  return volume !== null && isVolumeOf(claim, volume) ? volume : null;
}

export async function setPolicy(
  client: ApiClient,
  volume: ObjectRef,
  policy: 'Retain' | 'Delete',
): Promise<void> {
  await client.patch(volume, { kind: 'merge', body: { spec: { persistentVolumeReclaimPolicy: policy } } });
}

export async function usersOf({ client }: ClaimContext, claim: ClaimObject): Promise<readonly Typed<Pod>[]> {
  const { items } = await client.list({ ...resources.pods, namespace: claim.metadata.namespace ?? '' });
  return items.filter((pod) => uses(pod, claim));
}

export async function placedUsersOf(site: ClaimContext, claim: ClaimObject): Promise<readonly Typed<Pod>[]> {
  return (await usersOf(site, claim)).filter((pod) => pod.spec?.nodeName);
}

/** The pause before the next look at something that a command waits for. Most steps end within a moment. */
export function pauseAfter(looks: number): number {
  return backoff(looks, { first: 25, max: 500, growth: 'linear' });
}

/** Resolves when the pods are gone. Mark their claim first, so that their replacements wait. */
export async function stopPods(
  { client, clock, signal }: ComponentContext,
  pods: readonly PodObject[],
): Promise<void> {
  for (const pod of pods) await perform(client, removalOf(resources.pods, pod));
  let looks = 0;
  for (const { metadata } of pods)
    while ((await client.find(refIn(resources.pods, metadata)))?.metadata.uid === metadata.uid) {
      await pause(clock, pauseAfter(looks++), signal);
      signal.throwIfAborted();
    }
}

/** @param text a clause */
export function refusal(text: string): AdminRefusal {
  return new AdminRefusal('refused', `Nothing was changed, because ${text}`);
}

/** Rejects if the claim's pods cannot be restarted now. */
export async function requireRestartable(site: ClaimContext, claim: ClaimObject): Promise<void> {
  const key = keyOf(claim);
  if (claim.metadata.deletionTimestamp !== undefined)
    throw refusal(`${key} is being deleted: try again afterwards.`);
  if (replacementIdOf(claim) !== '')
    throw refusal(
      `${key} is already being moved or restored. Wait, or cancel that: ${cancelCommand(claim.metadata)}`,
    );
  const bare = (await placedUsersOf(site, claim)).find((pod) => !hasController(pod));
  if (bare !== undefined)
    throw refusal(
      `the pod ${bare.metadata.name} uses ${key}, and no controller would replace it: delete the pod first.`,
    );
}

export function cancelCommand({ namespace, name }: Parameters<typeof claimRefOf>[0]): string {
  return `kubectl -n ${namespace} annotate pvc ${name} ${replacementAnnotation}-`;
}
