/**
 * Decides which objects belong to an owner, for example which pods belong to a ReplicaSet. A matching object
 * without an owner is adopted. An owned object that no longer matches the selector is released.
 * (pkg/controller/controller_ref_manager.go) Pure.
 */

import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted, type WithMetadata } from '../../api/objects/object-state.ts';
import type { ReplicationController } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { LabelSelector, OwnerReference } from '../../api/schemas/generated/types/meta-v1.ts';
import { isEmptySelector, selects } from '../../apiserver/kinds/meta/selection.ts';
import { type ResourceName, refIn } from '../object-ref.ts';
import type { Write } from '../writes.ts';

/** The owner that controls the object; null if none does. */
export function controllerOf({ metadata }: NonNullable<WithMetadata>): OwnerReference | null {
  return metadata?.ownerReferences?.find(({ controller }) => controller === true) ?? null;
}

export function isControlledBy(object: ApiObject, { metadata }: ApiObject): boolean {
  return controllerOf(object)?.uid === metadata.uid;
}

/** The reference by which an object belongs to `owner`. */
export function referenceTo({ apiVersion, kind, metadata }: ApiObject): OwnerReference {
  const { name = '', uid = '' } = metadata;
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

export interface Claims {
  /** The objects that belong to the owner after `writes`. */
  readonly owned: readonly ApiObject[];
  readonly writes: readonly Write[];
}

/** @param candidates the objects of one resource in the owner's namespace */
export function claimOwned(owner: ApiObject, of: ResourceName, candidates: readonly ApiObject[]): Claims {
  const matches = matcherOf(selectorOf(owner));

  const owned: ApiObject[] = [];
  const writes: Write[] = [];
  for (const object of candidates) {
    const controller = controllerOf(object);
    if (controller !== null && controller.uid !== owner.metadata.uid) continue;
    if (controller !== null && (isDeleted(owner) || matches(object))) owned.push(object);
    else if (controller !== null) writes.push(release(of, object, owner));
    else if (!isDeleted(object) && !isDeleted(owner) && matches(object)) {
      owned.push(object);
      writes.push(adoption(of, object, owner));
    }
  }
  return { owned, writes };
}

/** Whether one of the candidates would be adopted. If so, first check that the owner still exists. */
export function hasOrphans(owner: ApiObject, candidates: readonly ApiObject[]): boolean {
  const matches = matcherOf(selectorOf(owner));
  return candidates.some((one) => controllerOf(one) === null && !isDeleted(one) && matches(one));
}

/** The owners whose selector matches the labels of an object that has no owner. */
export function ownersFor(object: ApiObject, owners: readonly ApiObject[]): readonly ApiObject[] {
  return owners.filter((owner) => matcherOf(selectorOf(owner))(object));
}

function selectorOf(owner: ObjectLike<ReplicationController>): LabelSelector | undefined {
  // A ReplicationController has only a map of labels.
  if (owner.kind === 'ReplicationController') return { matchLabels: owner.spec?.selector };
  return (owner as { readonly spec?: { readonly selector?: LabelSelector } }).spec?.selector;
}

/**
 * Returns a function that tells whether the selector matches an object. An empty selector matches nothing
 * here, so that a mistake cannot adopt all objects of a namespace.
 */
export function matcherOf(selector: LabelSelector | undefined): (object: ApiObject) => boolean {
  if (isEmptySelector(selector)) return () => false;
  if ((selector?.matchExpressions ?? []).length > 0)
    return ({ metadata }) => selects(selector, metadata.labels) === true;
  // Avoid `selects` where possible: it examines the selector again for each object, which is slow for
  // thousands of pods.
  const wanted = Object.entries(selector?.matchLabels ?? {});
  return ({ metadata: { labels = {} } }) => wanted.every(([key, value]) => labels[key] === value);
}

/**
 * Returns a patch that makes `owner` the owner of an object. The UID in the patch keeps it from changing a
 * newer object with the same name.
 */
function adoption(of: ResourceName, { metadata }: ApiObject, owner: ApiObject): Write {
  const body = { metadata: { uid: metadata.uid, ownerReferences: [referenceTo(owner)] } };
  return { kind: 'patch', ref: refIn(of, metadata), patch: { kind: 'strategic', body } };
}

function release(of: ResourceName, { metadata }: ApiObject, owner: ApiObject): Write {
  const removed = { $patch: 'delete', uid: owner.metadata.uid };
  const body = { metadata: { uid: metadata.uid, ownerReferences: [removed] } };
  return { kind: 'patch', ref: refIn(of, metadata), patch: { kind: 'strategic', body } };
}
