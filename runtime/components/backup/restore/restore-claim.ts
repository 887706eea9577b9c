/** Answers `trivet restore --claim`: marks the claim, writes its order, and waits for the result. */

import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { AdminRefusal } from '../../../admin/server.ts';
import { pause } from '../../../base/clock.ts';
import { claimKey, objectName, type SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { RestoredClaim } from '../../../cluster/backup/methods.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { type ApiObject, encodeForStore } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { restoreAnnotation, restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { callNode } from '../../runner/node-calls.ts';
import { usableCopies } from '../../storage/arbiter.ts';
import { requireQuorum, type Site } from '../site.ts';
import { hasController, isManaged, nodeOf, uses } from '../volumes/plan-volumes.ts';
import { accessObject, describeOrder, type Order, orderObject, readOrders } from './orders.ts';
import { sizeFor, unboundClaim } from './plan-site.ts';
import { storedKeyOf } from './stored-changes.ts';

export const claimChoices = z.object({
  as: z
    .string()
    .transform((key) => key.split('/'))
    .pipe(z.tuple([objectName, objectName])),
  confirm: z.string(),
});

interface Target {
  readonly namespace: string;
  readonly name: string;
  /** Null if it must be created. */
  readonly claim: ApiObject | null;
  readonly isLost: boolean;
}

/** Changes nothing. Rejects if the claim cannot be restored now. */
export async function findTarget(
  site: Site,
  { as: [namespace, name], confirm }: z.infer<typeof claimChoices>,
): Promise<Target> {
  const { client, members, signal } = site;
  const refusal = (text: string) => new AdminRefusal('refused', `Nothing was changed, because ${text}`);
  const key = claimKey({ namespace, name });
  requireQuorum(site);
  // Earlier versions would start a pod without waiting for its files.
  for (const member of members.known() ?? [])
    if (member.isOnline) await callNode(site, member.name, 'backup.ping', {}, signal);
  if ((await client.find(refIn(resources.namespaces, { name: namespace }))) === null)
    throw refusal(`the namespace is missing: kubectl create namespace ${namespace}`);
  const claim = await client.find(refIn(resources.persistentVolumeClaims, { namespace, name }));
  if (claim === null) return { namespace, name, claim, isLost: false };
  if (isSet(claim.metadata, 'deletionTimestamp'))
    throw refusal(`${key} is being deleted: try again afterwards.`);
  const volumeName = claim.spec?.volumeName;
  const volume = volumeName
    ? await client.find(refIn(resources.persistentVolumes, { name: volumeName }))
    : null;
  if (volume !== null && !isManaged(volume))
    throw refusal(`Trivet has not created the volume of ${key}: restore into a new claim with --as NAME.`);
  const isGone = (node: string) => members.known()?.every((member) => member.name !== node);
  const record = recordOf(volume);
  const isLost =
    claim.status?.phase === 'Lost' ||
    (record !== null && usableCopies(record).every(({ node }) => isGone(node)));
  const node = isLost || volume === null ? undefined : nodeOf(volume, members.isOnline);
  if (node !== undefined && !members.isOnline(node))
    throw refusal(
      `${key} is on ${node}, which is offline. If it is gone for good: trivet remove-node ${node}`,
    );
  const { items } = await client.list({ ...resources.pods, namespace });
  const bare = items.find((pod) => uses(pod, claim) && !hasController(pod) && pod.spec?.nodeName);
  if (bare !== undefined)
    throw refusal(
      `the pod ${bare.metadata.name} uses ${key}, and no controller would replace it: delete the pod first.`,
    );
  const cluster = site.config().cluster.name;
  if (confirm !== cluster)
    throw refusal(
      `this would restart the pods of ${key}, and replace all of its files. Restore into a new claim with --as NAME, or confirm: --confirm ${cluster}`,
    );
  return { namespace, name, claim, isLost };
}

/** The restore continues if the caller leaves. */
export async function restoreClaim(
  site: Site,
  target: Target,
  source: SavedVolume,
  repository: Repository,
  signal: AbortSignal,
): Promise<RestoredClaim> {
  const { client } = site;
  const { namespace, name, claim } = target;
  const id = randomUUID();
  const order: Order = {
    id,
    namespace,
    name,
    source,
    address: repository.address,
    mustStopPods: claim !== null,
    problem: '',
  };
  // The claim comes first, because an order without a marked claim counts as done.
  await markClaim(site, target, order);
  if (repository.password !== '') await client.create(resources.secrets, accessObject(id, repository));
  await client.create(resources.configMaps, orderObject(order));
  for (;;) {
    await pause(site.clock, 1_000, signal);
    signal.throwIfAborted();
    const now = await client.get(refIn(resources.persistentVolumeClaims, { namespace, name }));
    if (restoreIdOf(now) === '') return { state: 'restored' };
    if (stringAt(now, 'status', 'phase') !== 'Bound') return { state: 'awaitsPod' };
    const failed = (await readOrders(client)).find((one) => one.id === id && one.problem !== '');
    if (failed !== undefined)
      throw new AdminRefusal('failed', `${describeOrder(failed)} The cluster keeps trying.`);
  }
}

async function markClaim(
  { client, store }: Site,
  { namespace, name, claim, isLost }: Target,
  { id, source }: Order,
): Promise<void> {
  const annotations = { [restoreAnnotation]: id };
  const of = resources.persistentVolumeClaims;
  if (claim === null) {
    const { accessModes, storageClassName, size, bytes } = source;
    // A copy must not match the selectors of the original.
    const labels = name === source.name ? source.labels : {};
    const spec = {
      accessModes,
      storageClassName,
      resources: { requests: { storage: sizeFor(size, bytes) } },
    };
    await client.create(of, {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata: { namespace, name, labels, annotations },
      spec,
    } as ApiObject);
  } else if (!isLost) {
    await client.patch(refIn(of, claim.metadata), { kind: 'merge', body: { metadata: { annotations } } });
  } else {
    // The API cannot unbind a claim. And between a deletion and a creation, a StatefulSet would create an
    // empty
    // one. So the claim is replaced in one write.
    const key = storedKeyOf(claim);
    const { succeeded } = await store.transact({
      compare: [{ target: 'modifyRevision', key, is: Number(claim.metadata.resourceVersion) }],
      success: [
        {
          operation: 'put',
          key,
          value: new Uint8Array(encodeForStore(unboundClaim(claim, id, annotations, source))),
        },
      ],
    });
    if (!succeeded) throw new AdminRefusal('busy', 'The claim has just changed: try again.');
  }
}
