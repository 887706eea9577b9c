/**
 * Decides what to do with one object, from the state of its owners and dependents. The object is deleted
 * when its last owner is gone. If the object is being deleted in the foreground, it waits for its dependents.
 * If its dependents are to be orphaned, their references to the object are removed.
 * (pkg/controller/garbagecollector) Pure.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { OwnerReference } from '../../api/schemas/generated/types/meta-v1.ts';
import { type ResourceName, refIn } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { foreground, type GraphNode, orphan, ownersOf, waitsFor } from './owner-graph.ts';

export interface OwnerState {
  readonly reference: OwnerReference;
  /**
   * 'waiting': the owner is being deleted and waits for its dependents. 'impossible': a cluster-scoped object
   * names a namespaced owner. The reference has no namespace, so the owner cannot be found.
   */
  readonly state: 'there' | 'gone' | 'waiting' | 'impossible';
}

export interface ObservedItem {
  readonly node: GraphNode;
  /** The object as the server has it now; null if it is deleted. */
  readonly live: ApiObject | null;
  /** The states of the owners that `live` names. */
  readonly owners: readonly OwnerState[];
  readonly dependents: readonly GraphNode[];
}

/** 'look': check the objects with these UIDs, too. */
export type CollectionAction = Write | { readonly kind: 'look'; readonly uids: readonly string[] };

export function planCollection(observed: ObservedItem): readonly CollectionAction[] {
  const { node, live, owners, dependents } = observed;
  if (live === null || live.metadata.uid !== node.object.metadata.uid) return [];
  if (waitsFor(live, orphan)) return setFree(node.of, live, dependents);
  if (waitsFor(live, foreground)) return awaitDependents(node.of, live, dependents);
  if (isDeleted(live) || owners.length === 0 || owners.some(({ state }) => state === 'impossible')) return [];
  const left = owners.filter(({ state }) => state === 'there');
  if (left.length === owners.length) return [];
  // Remove the references to waiting and deleted owners: the object stays, because it has another owner, so
  // no owner may wait for its deletion.
  if (left.length > 0)
    return [
      ownerPatch(
        node.of,
        live,
        left.map(({ reference }) => reference),
      ),
    ];
  const isAwaited = owners.some(({ state }) => state === 'waiting');
  return isAwaited && dependents.length > 0
    ? removeInForeground(node.of, live, dependents)
    : [removeNow(node.of, live)];
}

function setFree(of: ResourceName, live: ApiObject, dependents: readonly GraphNode[]): readonly Write[] {
  const freed = dependents.map(({ of: ofDependent, object }) =>
    ownerPatch(
      ofDependent,
      object,
      ownersOf(object).filter(({ uid }) => uid !== live.metadata.uid),
    ),
  );
  return [...freed, withoutFinalizer(of, live, orphan)];
}

function awaitDependents(
  of: ResourceName,
  live: ApiObject,
  dependents: readonly GraphNode[],
): readonly CollectionAction[] {
  const blocks = ({ object }: GraphNode): boolean =>
    ownersOf(object).some(
      ({ uid, blockOwnerDeletion }) => uid === live.metadata.uid && blockOwnerDeletion === true,
    );
  const uids = dependents
    .filter(({ object }) => !isDeleted(object))
    .map(({ object }) => object.metadata.uid ?? '');
  const looks: readonly CollectionAction[] = uids.length === 0 ? [] : [{ kind: 'look', uids }];
  return dependents.some(blocks) ? looks : [...looks, withoutFinalizer(of, live, foreground)];
}

/**
 * Deletes the object in the foreground, so that its dependents are deleted first. If a dependent already
 * waits for its own dependents, the two objects may own each other in a cycle. In that case the object stops
 * blocking the deletion of its owners, so that the two do not wait for each other forever.
 */
function removeInForeground(
  of: ResourceName,
  live: ApiObject,
  dependents: readonly GraphNode[],
): readonly Write[] {
  const mayBeCircle = dependents.some(({ object }) => waitsFor(object, foreground));
  const unblocked = ownersOf(live).map((reference) => ({ ...reference, blockOwnerDeletion: false }));
  const { uid = '' } = live.metadata;
  const options = { uid, propagation: 'Foreground' } as const;
  return [
    ...(mayBeCircle ? [ownerPatch(of, live, unblocked)] : []),
    { kind: 'remove', ref: refIn(of, live.metadata), options },
  ];
}

/**
 * Deletes the object only if it has not changed since it was read, because an owner may have been added. The
 * object's finalizers determine the propagation policy.
 */
function removeNow(of: ResourceName, live: ApiObject): Write {
  const { uid = '', resourceVersion = '' } = live.metadata;
  const finalizers = live.metadata.finalizers ?? [];
  const propagation = finalizers.includes(orphan)
    ? 'Orphan'
    : finalizers.includes(foreground)
      ? 'Foreground'
      : 'Background';
  return {
    kind: 'remove',
    ref: refIn(of, live.metadata),
    options: { uid, resourceVersion, propagation },
  };
}

function ownerPatch(of: ResourceName, object: ApiObject, ownerReferences: readonly OwnerReference[]): Write {
  return metadataPatch(of, object, {
    ownerReferences: ownerReferences.length === 0 ? null : ownerReferences,
  });
}

function withoutFinalizer(of: ResourceName, object: ApiObject, name: string): Write {
  const finalizers = (object.metadata.finalizers ?? []).filter((one) => one !== name);
  return metadataPatch(of, object, { finalizers });
}

/**
 * Returns a patch of the object's metadata. The patch fails if the object was replaced or changed since it
 * was read.
 */
function metadataPatch(of: ResourceName, { metadata }: ApiObject, change: object): Write {
  const { uid, resourceVersion } = metadata;
  const body = { metadata: { uid, resourceVersion, ...change } };
  return { kind: 'patch', ref: refIn(of, metadata), patch: { kind: 'merge', body } };
}
