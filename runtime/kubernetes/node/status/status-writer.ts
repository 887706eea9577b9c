/**
 * Writes the status of pods in the background, so that a node can restart containers even while the API
 * accepts no writes. (pkg/kubelet/status)
 */

import { timeOf } from '../../../base/clock.ts';
import { ApiError } from '../../api/status.ts';
import { openWorkQueue, type WorkQueue } from '../../client/machinery/work-queue.ts';
import type { NodeContext } from '../context.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { writeStatus } from './write-status.ts';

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
