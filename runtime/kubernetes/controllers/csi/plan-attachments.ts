/**
 * Decides which VolumeAttachments to create and to delete, and what each Node lists as attached. All facts
 * but durations are in the API, so a new leader continues where the last one stopped.
 * docs/decisions/storage.md has the reasons. (pkg/controller/volume/attachdetach) Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, NodeObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import { hasCondition, isDeleted } from '../../api/objects/object-state.ts';
import type { VolumeAttachment } from '../../api/schemas/generated/types/api-storage-v1.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import { isOutOfService } from '../pods/plan-pod-end.ts';
import { allowsManyNodes, driverOf } from '../volumes/external-volumes.ts';
import {
  attachmentName,
  type CsiObjects,
  type Demand,
  demandsOf,
  isAttached,
  managedAnnotation,
  needsAttachment,
  uniqueNameOf,
} from './demands.ts';

export interface ObservedAttachments extends CsiObjects {
  /** For how many milliseconds each plan in a row has asked about this key. */
  readonly durationOf: (key: string) => number;
}

export interface AttachmentPlan {
  /** A failed write ends only its own sequence. */
  readonly sequences: readonly (readonly Write[])[];
  readonly events: readonly { readonly pod: PodObject; readonly event: EventText }[];
}

/** A node that is not ready gets this time to unmount a shared volume whose pods are gone. */
const unmountMilliseconds = 360_000;

/** An attacher that has not answered within this time is reported. */
const answerMilliseconds = 60_000;

export function planAttachments(seen: ObservedAttachments): AttachmentPlan {
  const demands = demandsOf(seen).filter(({ volume }) => needsAttachment(seen, driverOf(volume)));
  const wanted = new Set(demands.map(({ name }) => name));
  // Attachments with other names were made by users, and stay.
  const own = seen.attachments.lister.all().filter((one) => /^csi-[0-9a-f]{64}$/.test(keyOf(one)));
  const byNode = Map.groupBy(own, (one) => one.spec.nodeName);
  const nodes = [...new Set([...byNode.keys(), ...seen.nodes.lister.all().map(keyOf)])];
  const sequences = nodes.map((node) => planNode(seen, node, byNode.get(node) ?? [], wanted));
  const events: AttachmentPlan['events'][number][] = [];
  const existing = new Set(own.map(keyOf));
  for (const demand of demands) {
    const { name, node, volume } = demand;
    const pods = demand.pods.filter((pod) => !isDeleted(pod));
    if (pods.length === 0 || !isManaged(seen.nodes.lister.byKey(node))) continue;
    const attachment = seen.attachments.lister.byKey(name);
    if (attachment !== null) {
      const event = explainAttachment(attachment, volume, () => seen.durationOf(`attach ${name}`));
      if (event !== null) events.push(...pods.filter(isPending).map((pod) => ({ pod, event })));
      continue;
    }
    const nameOn = (other: string): string => attachmentName(uniqueNameOf(volume), other);
    const holder = allowsManyNodes(volume) ? undefined : nodes.find((one) => existing.has(nameOn(one)));
    if (holder === undefined) {
      existing.add(name);
      sequences.push([creationOf(demand)]);
    } else {
      const held = nameOn(holder);
      const users = demands.find((one) => one.name === held)?.pods ?? [];
      events.push(...pods.map((pod) => ({ pod, event: explainConflict(pod, volume, users) })));
    }
  }
  return { sequences, events };
}

function planNode(
  seen: ObservedAttachments,
  name: string,
  attachments: readonly ObjectLike<VolumeAttachment>[],
  wanted: ReadonlySet<string>,
): readonly Write[] {
  const node = seen.nodes.lister.byKey(name);
  const { leaving = [], staying = [] } = Object.groupBy(
    attachments.filter((one) => !isDeleted(one)),
    (one) => (!wanted.has(keyOf(one)) && mayDetach(seen, one, node) ? 'leaving' : 'staying'),
  );
  const removals = leaving.map((one) => removalOf(resources.volumeAttachments, one));
  if (node === null) return removals;
  const attached = staying
    .filter(isAttached)
    .flatMap((one) => seen.volumes.lister.byKey(one.spec?.source.persistentVolumeName ?? '') ?? [])
    .map(uniqueNameOf)
    .sort();
  const listed = (node.status?.volumesAttached ?? []).map((one) => one.name);
  if (removals.length === 0 && isDeepStrictEqual(attached, listed)) return [];
  // With the version, the patch fails if the node has reported a new use meanwhile, and nothing is detached.
  const body = {
    metadata: { resourceVersion: node.metadata.resourceVersion },
    status: { volumesAttached: attached.map((one) => ({ name: one, devicePath: '' })) },
  };
  const ref = { ...refIn(resources.nodes, node.metadata), subresource: 'status' };
  return [{ kind: 'patch', ref, patch: { kind: 'merge', body } }, ...removals];
}

/** Decides about an attachment that no pod needs. */
function mayDetach(
  seen: ObservedAttachments,
  attachment: ObjectLike<VolumeAttachment>,
  node: NodeObject | null,
): boolean {
  if (node === null || isOutOfService(node)) return true;
  // The pod was faster than the CSIDriver object, and no attacher will ever answer.
  if (!isAttached(attachment) && !needsAttachment(seen, attachment.spec?.attacher ?? '')) return true;
  const isInUse = (node.status?.volumesInUse ?? []).some(
    (one) => attachmentName(one, keyOf(node)) === keyOf(attachment),
  );
  if (!isInUse) return true;
  // A missing pod does not prove that its node has stopped writing: without a grace period, every deletion
  // removes a pod at once.
  const volume = seen.volumes.lister.byKey(attachment.spec?.source.persistentVolumeName ?? '');
  if (!allowsManyNodes(volume)) return false;
  return (
    !hasCondition(node, 'Ready') &&
    seen.durationOf(`unmount ${attachment.metadata.uid}`) >= unmountMilliseconds
  );
}

function creationOf({ name, node, volume }: Demand): Write {
  const spec = {
    attacher: driverOf(volume),
    nodeName: node,
    source: { persistentVolumeName: keyOf(volume) },
  };
  const object = { kind: 'VolumeAttachment', apiVersion: 'storage.k8s.io/v1', metadata: { name }, spec };
  return { kind: 'create', of: resources.volumeAttachments, object };
}

function isManaged(node: NodeObject | null): boolean {
  return node?.metadata.annotations?.[managedAnnotation] !== undefined;
}

function isPending(pod: PodObject): boolean {
  return pod.status?.phase === 'Pending';
}

/** The events of pods that wait for an attachment. They begin as in Kubernetes, for tools that match them. */
function explainAttachment(
  attachment: ObjectLike<VolumeAttachment>,
  volume: ApiObject,
  waitedMilliseconds: () => number,
): EventText | null {
  const subject = `for volume "${volume.metadata.name}"`;
  const isLeaving = isDeleted(attachment);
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
function explainConflict(pod: ApiObject, volume: ApiObject, users: readonly ApiObject[]): EventText {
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
