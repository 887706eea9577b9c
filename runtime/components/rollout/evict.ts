/** Evicts pods of a machine that is about to restart. */

import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../kubernetes/client/writes.ts';

/**
 * Returns a sentence with the reason if the API refuses, for example because of a disruption budget. Returns
 * null if the pod is evicted or gone.
 */
export async function evict(
  client: Pick<ApiClient, 'post'>,
  pod: ApiObject,
  isDryRun = false,
): Promise<string | null> {
  if (pod.metadata.deletionTimestamp !== undefined) return null;
  const { namespace = '', name = '' } = pod.metadata;
  const eviction = {
    kind: 'Eviction',
    apiVersion: 'policy/v1',
    metadata: { namespace, name },
    ...(isDryRun && { deleteOptions: { dryRun: ['All'] } }),
  };
  try {
    await client.post({ ...refIn(resources.pods, pod.metadata), subresource: 'eviction' }, eviction);
    return null;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.reason === 'NotFound') return null;
    const reason = error.details?.causes?.[0]?.message ?? error.message;
    return `The pod ${namespace}/${name} cannot be evicted now: ${reason.replace(/\.$/, '')}.`;
  }
}

/**
 * Deletes all pods if each one alone could be evicted. A budget would refuse the second eviction for ever.
 */
export async function evictTogether(client: ApiClient, pods: readonly ApiObject[]): Promise<string | null> {
  for (const pod of pods) {
    const refusal = await evict(client, pod, true);
    if (refusal !== null) return refusal;
  }
  for (const pod of pods) await perform(client, removalOf(resources.pods, pod));
  return null;
}
