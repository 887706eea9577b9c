/** Merges and sorts lists for a strategic merge patch, by key or by value. Pure. */
import { isObject, type JsonObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import { formatAsGo } from './go-format.ts';
import { PatchError } from './json-patch.ts';

type List = readonly JsonValue[];

export interface ListMerge {
  /** The field that identifies an object in the list; null for a list of scalars. */
  readonly mergeKey: string | null;
  readonly mergeItems: (before: JsonObject, patch: JsonObject) => JsonObject;
  /** Removes nulls and directives from a value that is not merged into an old one. */
  readonly clean: <T extends JsonValue>(item: T) => T;
}

/**
 * Merges the items of the patch into the old items with the same keys, or adds them. An item with `$patch`
 * deletes the old item with its key, or makes the patch replace the whole list.
 */
export function mergeList(before: List, patch: List, merge: ListMerge): JsonValue[] {
  if (before.length === 0 && patch.length === 0) return [];
  if (!holdsObjects(before, patch)) {
    const all = [...new Set([...before, ...patch])];
    return inOrder(all, patch, before, null);
  }
  const key = merge.mergeKey;
  if (key === null) throw inapplicable('cannot merge lists without merge key for type struct');
  const { kept, rest } = applyDirectives(before, patch, key);
  const merged: JsonValue[] = [...kept];
  // With a map, merging is fast even for the hundred thousand items that a body of 3 MiB can have.
  const positions = positionsByKey(merged, key);
  for (const item of rest) {
    const at = positions.get(keyOf(item, key));
    if (at !== undefined) merged[at] = merge.mergeItems(merged[at] as JsonObject, item);
    else positions.set(keyOf(item, key), merged.push(merge.clean(item)) - 1);
  }
  return inOrder(merged, rest, kept, key);
}

/** Applies the patch of a list, if there is one, and sorts the result by `$setElementOrder`. */
export function orderList(
  before: List | null,
  patch: List | null,
  order: List,
  merge: ListMerge,
  isMerged: boolean,
): JsonValue[] {
  checkOrder(patch ?? [], order, merge.mergeKey);
  if (before !== null && patch !== null) {
    const merged = isMerged ? mergeList(before, patch, merge) : [...merge.clean(patch)];
    return inOrder(merged, order, serverOrder(before, merged, merge.mergeKey), merge.mergeKey);
  }
  return inOrder(before ?? merge.clean(patch ?? []), order, before ?? [], merge.mergeKey);
}

/**
 * Computes the argument `before` for `inOrder`, imitating a quirk of kube-apiserver. The kube-apiserver
 * reuses the array of the old list: deleted items leave free slots at the end of the array, and new items
 * fill these slots. This function returns the items that the array then contains.
 */
function serverOrder(before: List, merged: List, key: string | null): List {
  if (key === null) return before;
  const [old, now] = [positionsByKey(before, key), positionsByKey(merged, key)];
  const kept = before.filter((item) => now.has(keyOf(item, key)));
  const added = merged.filter((item) => !old.has(keyOf(item, key)));
  return [...kept, ...added.slice(0, before.length - kept.length)];
}

export function deleteScalars(before: List, gone: List): JsonValue[] {
  const values = new Set(gone);
  return before.filter((value) => !values.has(value));
}

/** Whether the lists hold objects. Throws if the items have different types, or are lists. */
function holdsObjects(...lists: readonly List[]): boolean {
  const kinds = new Set(lists.flat().map((item) => kindOf(item as JsonValue)));
  if (kinds.has('list')) throw inapplicable('lists of lists are not supported');
  if (kinds.size > 1)
    throw inapplicable(`list element types are not identical: ${formatAsGo(lists as JsonValue)}`);
  return kinds.has('map');
}

function kindOf(item: JsonValue): string {
  if (Array.isArray(item)) return 'list';
  if (isObject(item)) return 'map';
  return item === null ? 'nil' : typeof item === 'bigint' ? 'number' : typeof item;
}

interface Directed {
  readonly kept: readonly JsonObject[];
  readonly rest: readonly JsonObject[];
}

function applyDirectives(before: List, patch: List, key: string): Directed {
  const gone = new Set<JsonValue>();
  let isReplaced = false;
  const rest: JsonObject[] = [];
  for (const item of patch as readonly JsonObject[]) {
    if (!Object.hasOwn(item, '$patch')) rest.push(item);
    else if (item.$patch === 'delete') gone.add(keyOf(item, key));
    else if (item.$patch === 'replace') isReplaced = true;
    else if (item.$patch === 'merge')
      throw inapplicable('merging lists cannot yet be specified in the patch');
    else
      throw inapplicable(
        `unknown patch type: ${formatAsGo(item.$patch ?? null)} in map: ${formatAsGo(item)}`,
      );
  }
  const kept = (before as readonly JsonObject[]).filter((item) => !gone.has(item[key] ?? null));
  return { kept: isReplaced ? [] : kept, rest };
}

function keyOf(item: JsonValue, key: string): JsonValue {
  const value = isObject(item) && Object.hasOwn(item, key) ? item[key] : undefined;
  if (value === undefined)
    throw inapplicable(`map: ${formatAsGo(item)} does not contain declared merge key: ${key}`);
  return value;
}

/** The index of the first occurrence of each item, by key, or by value if `key` is null. */
function positionsByKey(list: List, key: string | null): Map<JsonValue, number> {
  const positions = new Map<JsonValue, number>();
  for (const [index, item] of list.entries()) {
    const position = key === null ? item : keyOf(item, key);
    if (!positions.has(position)) positions.set(position, index);
  }
  return positions;
}

/** Throws unless the items of the patch are in the order of `$setElementOrder`. */
function checkOrder(patch: List, order: List, key: string | null): void {
  const position = (item: JsonValue): JsonValue => (key === null ? item : keyOf(item, key));
  const wanted = order.map((item) => position(item as JsonValue));
  let from = 0;
  for (const item of patch) {
    if (isObject(item) && Object.hasOwn(item, '$patch')) continue;
    const at = order.length === 0 ? from : wanted.indexOf(position(item), from);
    if (at < 0) {
      const [list, given] = [formatAsGo(patch), formatAsGo(order)];
      throw inapplicable(
        `The order in patch list:\n${list}\n doesn't match $setElementOrder list:\n${given}\n`,
      );
    }
    from = at + 1;
  }
}

/**
 * Sorts the items that are named in `order` accordingly. An item that is in `before` but not in `order` keeps
 * its position relative to the named items. All remaining items come last.
 * (preserve-order-in-strategic-merge-patch.md)
 */
function inOrder(items: List, order: List, before: List, key: string | null): JsonValue[] {
  const position = (item: JsonValue): JsonValue => (key === null ? item : keyOf(item, key));
  const wanted = positionsByKey(order, key);
  const old = positionsByKey(before, key);
  const by = (positions: ReadonlyMap<JsonValue, number>) => (a: JsonValue, b: JsonValue) =>
    (positions.get(position(a)) ?? positions.size) - (positions.get(position(b)) ?? positions.size);
  const named = items.filter((item) => wanted.has(position(item))).sort(by(wanted));
  const others = items.filter((item) => !wanted.has(position(item))).sort(by(old));
  const result: JsonValue[] = [];
  let next = 0;
  for (const item of named) {
    const own = old.get(position(item));
    while (own !== undefined && next < others.length) {
      const other = old.get(position(others[next] as JsonValue));
      if (other === undefined || other > own) break;
      result.push(others[next++] as JsonValue);
    }
    result.push(item);
  }
  return [...result, ...others.slice(next)];
}

function inapplicable(message: string): PatchError {
  return new PatchError('inapplicable', message);
}
