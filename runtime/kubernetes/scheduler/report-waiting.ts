/** Tells users why a pod has no node yet, with the pod's condition PodScheduled and an event. */

import { type Clock, timeOf } from '../../base/clock.ts';
import type { ApiObject, PodObject } from '../api/objects/object-bytes.ts';
import type { PodCondition } from '../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../client/api-client.ts';
import { podStatusPatch } from '../client/machinery/patch-condition.ts';
import type { EventText, RecordEvent } from '../client/machinery/record-events.ts';
import { perform } from '../client/writes.ts';

/**
 * Repeat an event with the same message only after this time. A pod may be tried every ten seconds, and each
 * event is written to the datastore.
 */
const repeatMilliseconds = 300_000;

export function waitingReports(client: ApiClient, tell: RecordEvent, clock: Clock) {
  /** The last event for each waiting pod, by UID. */
  const told = new Map<string, { readonly message: string; readonly atMilliseconds: number }>();
  return {
    /**
     * @param notes additional events that explain the message
     * @throws ApiError if the condition cannot be written
     */
    report: async (pod: ApiObject, message: string, notes: readonly EventText[]) => {
      const { uid = '' } = pod.metadata;
      const last = told.get(uid);
      const isRepeated = last?.message === message && clock.now() - last.atMilliseconds < repeatMilliseconds;
      if (!isRepeated) {
        told.set(uid, { message, atMilliseconds: clock.now() });
        await tell(pod, { type: 'Warning', reason: 'FailedScheduling', message });
        for (const note of notes) await tell(pod, note);
      }
      const condition = waitingCondition(pod, message, timeOf(clock.wallNow()));
      if (condition !== null) await perform(client, podStatusPatch(pod, { conditions: [condition] }));
    },
    /** Call this function when the pod has been scheduled or deleted. */
    forget: (uid: string) => void told.delete(uid),
  };
}

/** Returns null if the pod has this condition already. */
function waitingCondition(pod: PodObject, message: string, now: string): PodCondition | null {
  const { status } = pod;
  const before = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  const observedGeneration = Number(pod.metadata.generation) || undefined;
  const condition = {
    type: 'PodScheduled',
    status: 'False',
    reason: 'Unschedulable',
    message,
    observedGeneration,
  };
  const isSame = before?.status === 'False' && before.reason === condition.reason;
  if (isSame && before.message === message && before.observedGeneration === observedGeneration) return null;
  const lastTransitionTime = before?.status === 'False' ? (before.lastTransitionTime ?? now) : now;
  return { ...condition, lastTransitionTime };
}
