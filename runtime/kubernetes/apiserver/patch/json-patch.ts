/**
 * Applies a JSON patch (RFC 6902), with at most as many operations as kube-apiserver allows. Pure: does not
 * change the document.
 *
 * Like kube-apiserver, and unlike the RFC, it reads a missing property or `value` as null. Controllers rely
 * on that: they replace annotations that do not exist yet, and test for null to see that a field is absent.
 */

import { JsonBudget, maxExpandedBytes } from '../../api/objects/json-budget.ts';
import { isValueDeeper, maxNestingDepth } from '../../api/objects/nesting.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import { isSameJson, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';

/**
 * `malformed`: the patch is invalid. `inapplicable`: the patch does not fit the document. `tooLarge`: the
 * patch has too many operations, or copies too much.
 */
export class PatchError extends Error {
  override readonly name = 'PatchError';
  readonly code: 'malformed' | 'inapplicable' | 'tooLarge';
  /** Set if this operation has failed. */
  operation?: 'test';

  constructor(code: PatchError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Limit on the operations of a patch. Above it, the patch is refused.
 * (k8s.io/apiserver/pkg/endpoints/handlers/patch.go)
 */
const operationsLimit = 10_000;

type MutableJson =
  null | boolean | number | bigint | string | MutableJson[] | { [name: string]: MutableJson };

/** Applies the operations in order. If one fails, throws `PatchError`, and no operation has any effect. */
export function applyJsonPatch(document: JsonValue, patch: unknown): JsonValue {
  if (!Array.isArray(patch)) throw malformed('a JSON patch must be a list of operations');
  if (patch.length > operationsLimit) {
    throw new PatchError(
      'tooLarge',
      `The allowed maximum operations in a JSON patch is ${operationsLimit}, got ${patch.length}`,
    );
  }
  // The document is wrapped in a root object, so that a patch can also replace it completely.
  const root: { [name: string]: MutableJson } = { '': structuredClone(document) as MutableJson };
  const copies = new JsonBudget();
  for (const [index, operation] of patch.entries())
    applyOperation(root, readOperation(operation, index), copies);
  return withinDepth(root[''] as MutableJson);
}

/** Operations can put values into each other, and so build more levels than any body may have. */
function withinDepth(value: MutableJson): MutableJson {
  if (isValueDeeper(value))
    throw new PatchError('tooLarge', `the patched object is nested more than ${maxNestingDepth} levels deep`);
  return value;
}

type Operation =
  | { readonly op: 'add' | 'replace' | 'test'; readonly path: string; readonly value: JsonValue }
  | { readonly op: 'remove'; readonly path: string }
  | { readonly op: 'move' | 'copy'; readonly path: string; readonly from: string };

function readOperation(given: unknown, index: number): Operation {
  const operation = (given ?? {}) as { op?: unknown; path?: unknown; from?: unknown; value?: unknown };
  const { op, path, from } = operation;
  const where = `operation ${index} of the JSON patch`;
  if (typeof path !== 'string' || !isPointer(path))
    throw malformed(`${where} has no path that is a JSON pointer (RFC 6901)`);
  switch (op) {
    case 'add':
    case 'replace':
    case 'test':
      return { op, path, value: (operation.value ?? null) as JsonValue };
    case 'remove':
      return { op, path };
    case 'move':
    case 'copy':
      if (typeof from !== 'string' || !isPointer(from))
        throw malformed(`${where} (${op}) has no "from" that is a JSON pointer (RFC 6901)`);
      return { op, path, from };
    default:
      throw malformed(
        `${where}: its op is ${stringifyJson(op as JsonValue) ?? 'undefined'}, not add, remove, replace, move, copy or test`,
      );
  }
}

function applyOperation(
  root: { [name: string]: MutableJson },
  operation: Operation,
  copies: JsonBudget,
): void {
  const { op, path } = operation;
  switch (op) {
    case 'add':
      add(root, path, structuredClone(operation.value) as MutableJson);
      break;
    case 'replace':
      set(root, path, structuredClone(operation.value) as MutableJson);
      break;
    case 'remove':
      remove(root, path);
      break;
    case 'test':
      try {
        if (!isSameJson(get(root, path), operation.value)) throw inapplicable(`testing value ${path} failed`);
      } catch (error) {
        if (error instanceof PatchError && error.code === 'inapplicable') error.operation = 'test';
        throw error;
      }
      break;
    case 'copy':
      if (!copies.spend(get(root, operation.from)))
        throw new PatchError(
          'tooLarge',
          `the copy operations of a JSON patch may add ${maxExpandedBytes} bytes: send the values themselves`,
        );
      add(root, path, structuredClone(withinDepth(get(root, operation.from))));
      break;
    case 'move':
      move(root, operation.from, path);
      break;
  }
}

interface Position {
  readonly parent: MutableJson[] | { [name: string]: MutableJson };
  readonly name: string;
}

/** The parent of the value at a pointer, and the value's name in it. */
function find(root: { [name: string]: MutableJson }, path: string): Position {
  const names = ['', ...path.split('/').slice(1).map(unescapeName)];
  let parent: MutableJson = root;
  for (const [depth, name] of names.entries()) {
    if (parent === null || typeof parent !== 'object') throw missing(path);
    if (depth === names.length - 1) return { parent, name };
    parent = child(parent, name, path);
  }
  throw missing(path);
}

function get(root: { [name: string]: MutableJson }, path: string): MutableJson {
  const { parent, name } = find(root, path);
  return Array.isArray(parent) || Object.hasOwn(parent, name) ? child(parent, name, path) : null;
}

function child(parent: Position['parent'], name: string, path: string): MutableJson {
  if (Array.isArray(parent)) return parent[elementIndex(name, path, parent.length - 1)] as MutableJson;
  if (!Object.hasOwn(parent, name)) throw missing(path);
  return parent[name] as MutableJson;
}

function add(root: { [name: string]: MutableJson }, path: string, value: MutableJson): void {
  const { parent, name } = find(root, path);
  if (!Array.isArray(parent)) define(parent, name, value);
  else if (name === '-') parent.push(value);
  else parent.splice(elementIndex(name, path, parent.length), 0, value);
}

function set(root: { [name: string]: MutableJson }, path: string, value: MutableJson): void {
  const { parent, name } = find(root, path);
  if (Array.isArray(parent)) parent[elementIndex(name, path, parent.length - 1)] = value;
  else define(parent, name, value);
}

function move(root: { [name: string]: MutableJson }, from: string, path: string): void {
  if (path.startsWith(`${from}/`)) throw inapplicable(`${from} cannot be moved into itself`);
  const value = get(root, from);
  remove(root, from);
  add(root, path, value);
}

function remove(root: { [name: string]: MutableJson }, path: string): void {
  const { parent, name } = find(root, path);
  child(parent, name, path);
  if (path === '') root[''] = null;
  else if (Array.isArray(parent)) parent.splice(elementIndex(name, path, parent.length - 1), 1);
  else delete parent[name];
}

/** Sets a property. Also works for the name `__proto__`, which is an ordinary name in JSON. */
function define(parent: { [name: string]: MutableJson }, name: string, value: MutableJson): void {
  Object.defineProperty(parent, name, { value, enumerable: true, configurable: true, writable: true });
}

/**
 * Negative indices count from the end, as in kube-apiserver. Adding at index -1 appends.
 * @param last the highest index that is allowed
 */
function elementIndex(name: string, path: string, last: number): number {
  if (!/^(0|-?[1-9]\d{0,8})$/.test(name))
    throw inapplicable(`${path}: ${JSON.stringify(name)} is not a list index`);
  const given = Number(name);
  const index = given < 0 ? given + last + 1 : given;
  if (index < 0 || index > last) throw missing(path);
  return index;
}

function isPointer(path: string): boolean {
  return path === '' || (path.startsWith('/') && !/~(?![01])/.test(path));
}

function unescapeName(name: string): string {
  return name.replaceAll('~1', '/').replaceAll('~0', '~');
}

function malformed(message: string): PatchError {
  return new PatchError('malformed', message);
}

function inapplicable(message: string): PatchError {
  return new PatchError('inapplicable', message);
}

function missing(path: string): PatchError {
  return inapplicable(`the document has nothing at ${JSON.stringify(path)}`);
}
