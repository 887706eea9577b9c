/**
 * The graph of owners and dependents of all objects in the cluster. It says which objects must be checked
 * after an object has changed. (pkg/controller/garbagecollector/graph_builder.go) If the graph does not
 * contain an owner, the owner's dependents must be checked, and the caller asks the server for the owner. The
 * graph uses no clock and sends no requests.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { OwnerReference } from '../../api/schemas/generated/types/meta-v1.ts';
import type { DiscoveredResource } from '../../client/discover.ts';

export interface GraphNode {
  readonly of: DiscoveredResource;
  /** Has only metadata. */
  readonly object: ApiObject;
}

export type OwnerGraph = ReturnType<typeof ownerGraph>;

export const foreground = 'foregroundDeletion';
export const orphan = 'orphan';

export function ownersOf({ metadata }: ApiObject): readonly OwnerReference[] {
  return metadata.ownerReferences ?? [];
}

/** Whether the object is being deleted and still has this finalizer. */
export function waitsFor(object: ApiObject, finalizer: string): boolean {
  return isDeleted(object) && (object.metadata.finalizers ?? []).includes(finalizer);
}

/**
 * Whether `owner` is a valid target of the reference: UID, name, group and kind agree, and the owner is
 * cluster-scoped or in the dependent's namespace.
 */
export function isMeant(reference: OwnerReference, owner: GraphNode, dependent: ApiObject): boolean {
  const { namespace = '', name, uid } = owner.object.metadata;
  const slash = reference.apiVersion.indexOf('/');
  const group = slash < 0 ? '' : reference.apiVersion.slice(0, slash);
  return (
    reference.uid === uid &&
    reference.name === name &&
    reference.kind === owner.of.kind &&
    group === owner.of.group &&
    (namespace === '' || namespace === dependent.metadata.namespace)
  );
}

export function ownerGraph() {
  const nodes = new Map<string, GraphNode>();
  const dependents = new Map<string, Set<string>>();
  const node = (uid: string): GraphNode | null => nodes.get(uid) ?? null;
  const unlink = (uid: string, owner: string): void => {
    const set = dependents.get(owner);
    set?.delete(uid);
    if (set?.size === 0) dependents.delete(owner);
  };
  const dependentsOf = (uid: string): readonly GraphNode[] =>
    [...(dependents.get(uid) ?? [])].flatMap((one) => nodes.get(one) ?? []);
  /** Returns the owners among `uids` that wait until their dependents are deleted. */
  const waiting = (uids: readonly string[]): readonly string[] =>
    uids.filter((uid) => {
      const owner = nodes.get(uid);
      return owner !== undefined && waitsFor(owner.object, foreground);
    });
  return {
    node,
    /** The objects whose owner references have this UID. */
    dependents: dependentsOf,
    /** @returns the UIDs of the objects that must be checked */
    put: (next: GraphNode): readonly string[] => {
      const uid = next.object.metadata.uid ?? '';
      const before = node(uid);
      nodes.set(uid, next);
      const [old, now] = [before === null ? [] : uidsOf(before.object), uidsOf(next.object)];
      for (const owner of old) if (!now.includes(owner)) unlink(uid, owner);
      for (const owner of now) dependents.set(owner, (dependents.get(owner) ?? new Set()).add(uid));
      const isChanged = before === null || !isDeepStrictEqual(stateOf(before.object), stateOf(next.object));
      const self = isChanged && needsCheck(next, node) ? [uid] : [];
      const mistaken =
        before === null ? dependentsOf(uid).filter(({ object }) => !isMeantBy(object, next)) : [];
      return [
        ...self,
        ...waiting([...old, ...now]),
        ...mistaken.map(({ object }) => object.metadata.uid ?? ''),
      ];
    },
    remove: (uid: string): readonly string[] => {
      const before = node(uid);
      nodes.delete(uid);
      const owners = before === null ? [] : uidsOf(before.object);
      for (const owner of owners) unlink(uid, owner);
      return [...(dependents.get(uid) ?? []), ...waiting(owners)];
    },
  };
}

/**
 * Whether the object must be checked, judging only by the graph. This function does not ask the server
 * whether the object's owners exist.
 */
export function needsCheck({ object }: GraphNode, node: (uid: string) => GraphNode | null): boolean {
  if (isDeleted(object)) return waitsFor(object, orphan) || waitsFor(object, foreground);
  return ownersOf(object).some((reference) => {
    const owner = node(reference.uid ?? '');
    return owner === null || !isMeant(reference, owner, object) || waitsFor(owner.object, foreground);
  });
}

function isMeantBy(dependent: ApiObject, owner: GraphNode): boolean {
  return ownersOf(dependent).some((reference) => isMeant(reference, owner, dependent));
}

function uidsOf(object: ApiObject): readonly string[] {
  return ownersOf(object).map(({ uid = '' }) => uid);
}

/** The parts of an object that decide whether it must be checked again. */
function stateOf(object: ApiObject) {
  return [ownersOf(object), isDeleted(object), object.metadata.finalizers ?? []];
}
