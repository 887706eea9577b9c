/**
 * The events of pods that wait for an attachment. They begin as in Kubernetes, for tools that match them.
 * Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { VolumeAttachment } from '../../api/schemas/generated/types/api-storage-v1.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { driverOf } from '../volumes/external-volumes.ts';
import { isAttached } from './demands.ts';

/** An attacher that has not answered within this time is reported. */
const answerMilliseconds = 60_000;

export function explainAttachment(
  attachment: ObjectLike<VolumeAttachment>,
  volume: ApiObject,
  waitedMilliseconds: () => number,
): EventText | null {
  const subject = `for volume "${volume.metadata.name}"`;
  const isLeaving = attachment.metadata.deletionTimestamp !== undefined;
  if (isAttached(attachment) && !isLeaving)
    return {
      type: 'Normal',
      reason: 'SuccessfulAttachVolume',
      message: `AttachVolume.Attach succeeded ${subject}`,
    };
  const error = attachment.status?.[isLeaving ? 'detachError' : 'attachError']?.message ?? '';
  if (waitedMilliseconds() < answerMilliseconds && error === '') return null;
  const silence = `timed out waiting for external-attacher of ${driverOf(volume)}: check that its pod runs`;
  return failure(`AttachVolume.Attach failed ${subject} : ${error || silence}`);
}

/** Pods of other namespaces are only counted, because the reader may have no right to know them. */
export function explainConflict(pod: ApiObject, volume: ApiObject, users: readonly ApiObject[]): EventText {
  const near = users.filter(({ metadata }) => metadata.namespace === pod.metadata.namespace);
  const parts = [
    ...(near.length > 0 ? [`pod(s) ${near.map(({ metadata }) => metadata.name).join(', ')}`] : []),
    ...(users.length > near.length ? [`${users.length - near.length} pod(s) in different namespaces`] : []),
  ];
  const state =
    users.length > 0
      ? `used by ${parts.join(' and ')}`
      : "exclusively attached to one node and can't be attached to another";
  return failure(`Multi-Attach error for volume "${volume.metadata.name}" Volume is already ${state}`);
}

function failure(message: string): EventText {
  return { type: 'Warning', reason: 'FailedAttachVolume', message };
}
