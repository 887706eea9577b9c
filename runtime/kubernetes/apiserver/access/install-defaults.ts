/**
 * Creates and repairs the default roles and bindings when a server starts. Several servers may do this at the
 * same time. (pkg/registry/rbac/rest/storage_rbac.go)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import { defaultBindings, defaultRoles } from '../authorization/default-roles/default-roles.ts';
import { reconcileDefault } from '../authorization/reconcile-defaults.ts';

/** Functions that read or write one object. Their promises reject with `ApiError`. */
export interface DefaultsStore {
  /** Resolves with null if the object does not exist. */
  readonly get: (kind: string, namespace: string, name: string) => Promise<ApiObject | null>;
  readonly create: (object: ApiObject) => Promise<void>;
  readonly update: (object: ApiObject) => Promise<void>;
  /** Deletes the object only if it has this UID. */
  readonly remove: (kind: string, namespace: string, name: string, uid: string) => Promise<void>;
}

/**
 * How many times a write is attempted if it conflicts with writes of other servers. If all attempts fail, the
 * last error is thrown.
 */
const maxAttempts = 4;
const objectsAtOnce = 20;

/**
 * @returns the number of objects written
 * @throws ApiError
 */
export async function installDefaults(store: DefaultsStore): Promise<number> {
  const [roles, bindings] = [defaultRoles, defaultBindings];
  // Roles come first, because a binding refers to its role.
  const isWritten = [
    ...(await eachOf(roles, (role) => install(store, role))),
    ...(await eachOf(bindings, (binding) => install(store, binding))),
  ];
  return isWritten.filter(Boolean).length;
}

/**
 * Calls `work` for each item. Several calls run at the same time, so that the datastore can store and
 * replicate their objects together.
 */
export async function eachOf<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += objectsAtOnce)
    results.push(...(await Promise.all(items.slice(at, at + objectsAtOnce).map(work))));
  return results;
}

async function install(store: DefaultsStore, wanted: ApiObject): Promise<boolean> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await bringAbout(store, wanted);
    } catch (error) {
      if (tries === maxAttempts || !isRace(error)) throw error;
    }
  }
}

async function bringAbout(store: DefaultsStore, wanted: ApiObject): Promise<boolean> {
  const { kind, metadata } = wanted;
  const { name = '', namespace = '' } = metadata;
  const action = reconcileDefault(await store.get(kind, namespace, name), wanted);
  switch (action.kind) {
    case 'none':
      return false;
    case 'create':
      await store.create(action.object);
      return true;
    case 'update':
      await store.update(action.object);
      return true;
    case 'recreate':
      await store.remove(kind, namespace, name, action.uid);
      await store.create(action.object);
      return true;
  }
}

function isRace(error: unknown): boolean {
  return error instanceof ApiError && ['AlreadyExists', 'Conflict', 'NotFound'].includes(error.reason);
}
