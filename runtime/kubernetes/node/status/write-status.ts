/** Writes the status of a pod to the API if it has changed. */
import { isDeepStrictEqual } from 'node:util';
import type { PodStatus } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { podStatus, type StatusContext } from './pod-status.ts';

/**
 * Derives the status from the observed state, and writes it. Does nothing if the pod was changed or removed
 * in the meantime: the node will soon see this change, and then write the status again.
 * @throws ApiError for all other errors
 */
export async function writeStatus(api: ApiClient, seen: ObservedPod, around: StatusContext): Promise<void> {
  const { metadata = {}, status: before } = seen.pod;
  const next = withoutMissing(podStatus(seen, around));
  if (isDeepStrictEqual(next, withoutMissing(before ?? {}))) return;
  const { name = '', namespace = '', uid, resourceVersion } = metadata;
  const body = { metadata: { uid, resourceVersion }, status: next };
  const ref = { ...resources.pods, namespace, name, subresource: 'status' };
  await api.patch(ref, { kind: 'merge', body }).catch((error: unknown) => {
    if (!(error instanceof ApiError) || !['Conflict', 'NotFound'].includes(error.reason)) throw error;
  });
}

/**
 * Removes missing values, so that statuses can be compared. Like upstream, the API returns some missing
 * values as null.
 */
function withoutMissing(status: PodStatus): unknown {
  return JSON.parse(JSON.stringify(status, (_key, value: unknown) => value ?? undefined));
}
