/**
 * Records that the restore of a namespace has begun, in a ConfigMap. After an interruption, `trivet status`
 * shows it, and the repeated command knows which claims are restored already.
 */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { applyConfigMap, decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { orderPrefix } from '../restore/orders.ts';

const progressSchema = z.object({
  namespace: z.string(),
  /** `Saved.identity`. */
  backup: z.string(),
  /** Whether the operator has consented to replace present objects. */
  isConfirmed: z.boolean(),
  /** The volumes that the claims had before. */
  volumes: z.array(z.object({ claim: z.string(), volume: z.string() })),
  /** The claims that were restored in their old volume. */
  overwritten: z.array(z.string()),
  /** The keys of the objects about access that the restore creates. */
  access: z.array(z.string()).optional(),
  /** A repeated command would not find these pods, because their Secrets are restored by then. */
  outdatedPods: z.array(z.object({ name: z.string(), uid: z.string(), restarts: z.boolean() })).optional(),
});
export type Progress = z.infer<typeof progressSchema>;

export const progressRecord = defineRecord({
  title: 'the progress of restoring a namespace',
  place: { configMap: 'trivet-restore-of.NAMESPACE/progress' },
  version: 1,
  schema: progressSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

const label = 'trivet/namespace-restore';

/** The prefix makes the restore of a whole site drop the record. */
function refOf(namespace: string) {
  return refIn(resources.configMaps, { namespace: 'kube-system', name: `${orderPrefix}of.${namespace}` });
}

export async function readProgress(client: ApiClient, namespace: string): Promise<Progress | null> {
  return decodeFromOrNull(await client.find(refOf(namespace)), progressRecord);
}

export async function writeProgress(client: ApiClient, progress: Progress): Promise<void> {
  const data = entryFor(progressRecord, progress);
  await applyConfigMap(client, refOf(progress.namespace), data, { [label]: 'true' });
}

export function removeProgress(client: ApiClient, namespace: string): Promise<void> {
  return perform(client, { kind: 'remove', ref: refOf(namespace) });
}

/** Returns sentences for `trivet status`. */
export async function describeUnfinished(client: ApiClient): Promise<readonly string[]> {
  const { items } = await client.list({
    ...resources.configMaps,
    namespace: 'kube-system',
    labelSelector: label,
  });
  return items
    .flatMap((item) => decodeFromOrNull(item, progressRecord) ?? [])
    .map(
      ({ namespace }) =>
        `The restore of the namespace ${namespace} has not finished. If its command has ended, repeat it. To give it up: kubectl -n kube-system delete configmap ${refOf(namespace).name}`,
    );
}
