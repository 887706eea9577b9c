/** Reads and writes `metadata.managedFields`, the list of managers and the fields that each one owns. */
import {
  compareAsBytes,
  isObject,
  type JsonObject,
  type JsonValue,
  setOwn,
} from '../../api/schemas/protobuf/json-value.ts';
import { compareElements, readElement } from './element.ts';
import { type FieldSet, isEmptySet, union } from './field-set.ts';
import { ManagedFieldsError } from './managed-fields-error.ts';

export interface ManagerName {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  /** '' for the object itself. */
  readonly subresource: string;
}

export interface Manager extends ManagerName {
  readonly fields: FieldSet;
  /** RFC 3339; null if the entry has none. */
  readonly time: string | null;
}

/** Keys are the results of `identify`. */
export type Managers = ReadonlyMap<string, Manager>;

/** A client may send at most this many entries. */
const maxManagers = 1000;

/** Input with more levels is refused. */
const maxDepth = 200;

/**
 * Returns the identity of a manager. It includes the apiVersion for updates, but not for applies. The text
 * must be the same JSON as in kube-apiserver, because `capUpdaters` uses it to order managers with equal
 * times.
 */
export function identify({ manager, operation, apiVersion, subresource }: ManagerName): string {
  return JSON.stringify({
    ...(manager === '' ? {} : { manager }),
    operation,
    ...(operation === 'Apply' ? {} : { apiVersion }),
    ...(subresource === '' ? {} : { subresource }),
  });
}

/** @throws ManagedFieldsError */
export function readManagers(managedFields: unknown): Managers {
  if (managedFields === undefined || managedFields === null) return new Map();
  if (!Array.isArray(managedFields)) throw malformed('metadata.managedFields is no list');
  if (managedFields.length > maxManagers)
    throw malformed(`metadata.managedFields has more than ${maxManagers} entries`);
  const managers = managedFields.map(readEntry);
  return new Map(managers.map((manager) => [identify(manager), manager]));
}

function readEntry(entry: unknown): Manager {
  if (!isObject(entry)) throw malformed('an entry of metadata.managedFields is not an object');
  const { operation, fieldsType, fieldsV1, time } = entry;
  if (operation !== 'Apply' && operation !== 'Update')
    throw malformed('an entry of metadata.managedFields has an operation other than Apply or Update');
  if (fieldsType !== 'FieldsV1')
    throw malformed('an entry of metadata.managedFields has a fieldsType other than FieldsV1');
  const text = (name: string): string => {
    const value = entry[name] ?? '';
    if (typeof value === 'string') return value;
    throw malformed(`an entry of metadata.managedFields has a ${name} that is not a string`);
  };
  return {
    manager: text('manager'),
    operation,
    apiVersion: text('apiVersion'),
    subresource: text('subresource'),
    time: typeof time === 'string' ? time : null,
    fields: readFieldsV1(fieldsV1 ?? {}),
  };
}

/**
 * Writes an entry for each manager that owns fields. Entries with the operation Apply come first. Both groups
 * are sorted by time.
 */
export function formatManagers(managers: Managers): readonly JsonValue[] {
  return [...managers.values()]
    .filter(({ fields }) => !isEmptySet(fields))
    .sort(compareManagers)
    .map(formatEntry);
}

function compareManagers(a: Manager, b: Manager): number {
  return (
    compareAsBytes(a.operation, b.operation) ||
    compareAsBytes(a.time ?? '', b.time ?? '') ||
    compareAsBytes(a.manager, b.manager) ||
    compareAsBytes(a.apiVersion, b.apiVersion) ||
    compareAsBytes(a.subresource, b.subresource)
  );
}

/** The properties have the same order as in kube-apiserver. */
function formatEntry({ manager, operation, apiVersion, time, fields, subresource }: Manager): JsonObject {
  return {
    ...(manager === '' ? {} : { manager }),
    operation,
    apiVersion,
    ...(time === null ? {} : { time }),
    fieldsType: 'FieldsV1',
    fieldsV1: formatFieldsV1(fields),
    ...(subresource === '' ? {} : { subresource }),
  };
}

/** The maximum number of managers with the operation Update. Above it, the oldest ones are merged. */
const maxUpdaters = 10;
const ancient = 'ancient-changes';

/** Merges the oldest updates into one entry for each apiVersion, until `maxUpdaters` are left. */
export function capUpdaters(managers: Managers): Managers {
  const updaters = [...managers.values()].filter(({ operation }) => operation === 'Update');
  const capped = new Map(managers);
  let count = updaters.length;
  const firsts = new Map<string, Manager>();
  const byAge = updaters.sort(
    (a, b) => compareAsBytes(a.time ?? '', b.time ?? '') || compareAsBytes(identify(a), identify(b)),
  );
  for (const updater of byAge) {
    if (count <= maxUpdaters) break;
    const { apiVersion } = updater;
    const first = firsts.get(apiVersion);
    if (first === undefined) {
      firsts.set(apiVersion, updater);
      continue;
    }
    const bucket: ManagerName = { manager: ancient, operation: 'Update', apiVersion, subresource: '' };
    const key = identify(bucket);
    const before = capped.get(key) ?? first;
    if (!capped.has(key)) capped.delete(identify(first));
    capped.delete(identify(updater));
    const fields = union(before.fields, updater.fields);
    capped.set(key, { ...bucket, fields, time: updater.time });
    count -= 1;
  }
  return capped;
}

function malformed(message: string): ManagedFieldsError {
  return new ManagedFieldsError('malformed', message);
}

/**
 * @throws ManagedFieldsError for invalid input. Properties with an unknown prefix are ignored, because a
 * later version may define them.
 */
export function readFieldsV1(json: unknown, depth = 0): FieldSet {
  if (!isObject(json))
    throw new ManagedFieldsError('malformed', 'fieldsV1 contains a value that is not an object');
  if (depth > maxDepth)
    throw new ManagedFieldsError('malformed', `fieldsV1 is deeper than ${maxDepth} fields`);
  const members = new Set<string>();
  const children = new Map<string, FieldSet>();
  for (const [text, below] of Object.entries(json)) {
    if (text === '.') continue;
    if (!/^[fkvi]:/.test(text)) continue;
    const element = readElement(text);
    if (element === null)
      throw new ManagedFieldsError(
        'malformed',
        `fieldsV1 has ${JSON.stringify(text.slice(0, 100))}, which is not a field`,
      );
    const child = readFieldsV1(below, depth + 1);
    if (isEmptySet(child) || Object.hasOwn(below as object, '.')) members.add(element);
    if (!isEmptySet(child)) children.set(element, child);
  }
  return { members, children };
}

/** Sorts the properties as kube-apiserver does. */
export function formatFieldsV1(set: FieldSet): JsonObject {
  const json: JsonObject = {};
  const elements = new Set([...set.members, ...set.children.keys()]);
  for (const element of [...elements].sort(compareElements)) {
    const child = set.children.get(element);
    const below: JsonObject = child === undefined ? {} : formatFieldsV1(child);
    const value: JsonValue = child !== undefined && set.members.has(element) ? { '.': {}, ...below } : below;
    setOwn(json, element, value);
  }
  return json;
}
