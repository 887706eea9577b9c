/**
 * Writes the status of pods in the background, so that a node can restart containers even while the API
 * accepts no writes. (pkg/kubelet/status)
 */

import { isDeepStrictEqual } from 'node:util';
import { timeOf } from '../../../base/clock.ts';
import type { PodStatus } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { openWorkQueue, type WorkQueue } from '../../client/machinery/work-queue.ts';
import { resources } from '../../client/object-ref.ts';
import type { NodeContext } from '../context.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { podStatus, type StatusContext } from './pod-status.ts';

export type StatusWriterOptions = Pick<
  NodeContext,
  'api' | 'findPod' | 'hostAddresses' | 'clock' | 'log' | 'signal'
>;

const workers = 8;
/** The longest pause between tries. It is short, so that pods continue soon after an outage. */
export const maxRetryMilliseconds = 10_000;

export class StatusWriter {
  /** The last observation of each pod whose status is not written yet. */
  readonly #seen = new Map<string, ObservedPod>();
  readonly #queue: WorkQueue;

  constructor({ api, findPod, hostAddresses, clock, log, signal }: StatusWriterOptions) {
    this.#queue = openWorkQueue({
      clock,
      workers,
      maxRetryMilliseconds,
      signal,
      work: async (uid) => {
        const pod = findPod(uid);
        const seen = this.#seen.get(uid);
        if (seen === undefined) return;
        if (pod !== null) {
          const around = { hostAddresses: hostAddresses(), now: timeOf(clock.wallNow()) };
          await writeStatus(api, { ...seen, pod }, around);
        }
        if (this.#seen.get(uid) === seen) this.#seen.delete(uid);
      },
      onFailure: (uid, error, retryInMs) => {
        const fields = { uid, retryInMs: Math.round(retryInMs), error: String(error) };
        if (isOutage(error)) log.debug(fields, 'the status of a pod waits for the API');
        else log.warn(fields, 'the status of a pod could not be written');
      },
    });
  }

  put(uid: string, seen: ObservedPod): void {
    this.#seen.set(uid, seen);
    this.#queue.add(uid);
  }
}

/** Returns whether the API was unavailable, for example because the cluster had no majority. */
export function isOutage(error: unknown): boolean {
  return error instanceof ApiError && error.code >= 500;
}

/**
 * Writes the status of a pod to the API if it has changed. Derives the status from the observed state, and
 * writes it. Does nothing if the pod was changed or removed in the meantime: the node will soon see this
 * change, and then write the status again.
 * @throws ApiError for all other errors
 */
async function writeStatus(api: ApiClient, seen: ObservedPod, around: StatusContext): Promise<void> {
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
