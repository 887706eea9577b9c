/** The values of CEL, their equality and their order. Pure. */
import { type Budget, EvaluationError, spend, spendFor } from './budget.ts';
import type { ListIdentity, Type } from './types.ts';

/** A bigint is an int, a number is a double. */
export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | UintValue
  | ListValue
  | MapValue
  | TimestampValue
  | DurationValue
  | OptionalValue
  | TypeValue
  | OpaqueValue;

export interface UintValue {
  readonly kind: 'uint';
  readonly value: bigint;
}
export interface ListValue {
  readonly kind: 'list';
  readonly size: number;
  readonly at: (index: number) => Value;
  readonly identity?: ListIdentity | undefined;
}
export interface MapValue {
  readonly kind: 'map';
  readonly size: number;
  readonly get: (key: Value) => Value | undefined;
  readonly keys: () => Iterable<Value>;
}
/** Nanoseconds since 1970. */
export interface TimestampValue {
  readonly kind: 'timestamp';
  readonly nanoseconds: bigint;
}
export interface DurationValue {
  readonly kind: 'duration';
  readonly nanoseconds: bigint;
}
export interface OptionalValue {
  readonly kind: 'optional';
  /** Undefined if the optional is empty. */
  readonly value: Value | undefined;
}
export interface TypeValue {
  readonly kind: 'type';
  readonly name: string;
}
/** A value whose type belongs to a library. */
export interface OpaqueValue {
  readonly kind: 'opaque';
  readonly name: string;
  readonly held: unknown;
  readonly equals: (other: OpaqueValue) => boolean;
}

export const none: OptionalValue = { kind: 'optional', value: undefined };

export function list(items: readonly Value[], identity?: ListIdentity): ListValue {
  return { kind: 'list', size: items.length, at: (index) => items[index] as Value, identity };
}

export function itemsOf({ size, at }: ListValue): Value[] {
  return Array.from({ length: size }, (_, index) => at(index));
}

/** @param entries A later entry replaces an earlier one with the same key. */
export function map(entries: Iterable<readonly [Value, Value]>): MapValue {
  const known = new Map<unknown, readonly [Value, Value]>();
  // A string is its own key, because `keyText` would copy it for each search.
  const keyOf = (key: Value) =>
    typeof key === 'object' ? (wholeNumber(key) ?? keyText(key)) : (wholeNumber(key) ?? key);
  for (const entry of entries) known.set(keyOf(entry[0]), entry);
  return {
    kind: 'map',
    size: known.size,
    get: (key) => known.get(keyOf(key))?.[1],
    *keys() {
      for (const [key] of known.values()) yield key;
    },
  };
}

/** A text that identifies a map key. Equal numbers have the same text, whatever their types. */
export function keyText(key: Value): string {
  const number = wholeNumber(key);
  if (number !== null) return `n${number}`;
  if (typeof key === 'string') return `s${key}`;
  if (typeof key === 'boolean') return `b${key}`;
  // A map cannot have a fractional number as a key, but an expression may still look one up.
  if (typeof key === 'number') return `f${key}`;
  throw new EvaluationError(`unsupported key type: ${typeName(key)}`);
}

function wholeNumber(value: Value): bigint | null {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'number' && Number.isInteger(value)) return BigInt(value);
  return isKind(value, 'uint') ? value.value : null;
}

type Kinds = Extract<Value, { readonly kind: string }>;

export function isKind<Kind extends Kinds['kind']>(
  value: Value,
  kind: Kind,
): value is Extract<Kinds, { readonly kind: Kind }> {
  return value !== null && typeof value === 'object' && 'kind' in value && value.kind === kind;
}

export function typeName(value: Value): string {
  if (value === null) return 'null_type';
  switch (typeof value) {
    case 'bigint':
      return 'int';
    case 'number':
      return 'double';
    case 'boolean':
      return 'bool';
    case 'string':
      return 'string';
    default:
      if (value instanceof Uint8Array) return 'bytes';
      return kindName(value);
  }
}

function kindName(value: Kinds): string {
  switch (value.kind) {
    case 'opaque':
      return value.name;
    case 'timestamp':
      return 'google.protobuf.Timestamp';
    case 'duration':
      return 'google.protobuf.Duration';
    case 'optional':
      return 'optional_type';
    default:
      return value.kind;
  }
}

/** Whether a value has this type. Checks only as much as is needed to choose an overload. */
export function fits(type: Type, value: Value): boolean {
  switch (type.kind) {
    case 'dyn':
    case 'parameter':
      return true;
    case 'null':
      return value === null;
    case 'object':
      return isKind(value, 'map');
    case 'opaque':
      return isKind(value, 'opaque') && value.name === type.name;
    case 'timestamp':
    case 'duration':
    case 'optional':
      return isKind(value, type.kind);
    case 'list':
      return isKind(value, 'list') && (value.size === 0 || fits(type.element, value.at(0)));
    default:
      return typeName(value) === type.kind;
  }
}

export function equals(a: Value, b: Value, budget: Budget): boolean {
  if (isText(a) && isText(b) && a.length === b.length) spend(budget, Math.floor(a.length / 1000));
  if (a === b) return true;
  const order = compareNumbers(a, b);
  if (order !== null) return order === 0;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    return a instanceof Uint8Array && b instanceof Uint8Array && Buffer.compare(a, b) === 0;
  }
  spend(budget, 1);
  switch (a.kind) {
    case 'list':
      return b.kind === 'list' && equalLists(a, b, budget);
    case 'map':
      return b.kind === 'map' && equalMaps(a, b, budget);
    case 'timestamp':
    case 'duration':
      return b.kind === a.kind && a.nanoseconds === b.nanoseconds;
    case 'optional':
      if (b.kind !== 'optional') return false;
      if (a.value === undefined || b.value === undefined) return a.value === b.value;
      return equals(a.value, b.value, budget);
    case 'type':
      return b.kind === 'type' && a.name === b.name;
    case 'opaque':
      return b.kind === 'opaque' && a.name === b.name && a.equals(b);
    default:
      return false;
  }
}

function isText(value: Value): value is string | Uint8Array {
  return typeof value === 'string' || value instanceof Uint8Array;
}

function equalLists(a: ListValue, b: ListValue, budget: Budget): boolean {
  if (a.size !== b.size) return false;
  spendFor(budget, a.size);
  const { identity } = a;
  for (let index = 0; index < a.size; index += 1) {
    const item = a.at(index);
    const same = identity === undefined ? equals(item, b.at(index), budget) : contains(b, item, budget);
    if (!same) return false;
  }
  return true;
}

function equalMaps(a: MapValue, b: MapValue, budget: Budget): boolean {
  if (a.size !== b.size) return false;
  spendFor(budget, a.size);
  for (const key of a.keys()) {
    const [own, other] = [a.get(key), b.get(key)];
    if (own === undefined || other === undefined || !equals(own, other, budget)) return false;
  }
  return true;
}

export function contains({ size, at }: ListValue, wanted: Value, budget: Budget): boolean {
  for (let index = 0; index < size; index += 1) {
    spend(budget, 0.1);
    if (equals(at(index), wanted, budget)) return true;
  }
  return false;
}

/** Compares numbers of any types. Returns null if a value is not a number, or is NaN. */
export function compareNumbers(a: Value, b: Value): number | null {
  const [left, right] = [numberOf(a), numberOf(b)];
  if (left === null || right === null || Number.isNaN(left) || Number.isNaN(right)) return null;
  // Beside a double, an integer is rounded to one.
  const [one, other] = typeof left === typeof right ? [left, right] : [Number(left), Number(right)];
  return one < other ? -1 : one > other ? 1 : 0;
}

function numberOf(value: Value): number | bigint | null {
  if (typeof value === 'bigint' || typeof value === 'number') return value;
  return isKind(value, 'uint') ? value.value : null;
}

/**
 * Negative if `a` is less than `b`, 0 if they are equal, else positive. Throws `EvaluationError` for NaN, and
 * for types without an order.
 */
export function compare(a: Value, b: Value, budget: Budget): number {
  const numbers = compareNumbers(a, b);
  if (numbers !== null) return numbers;
  if (typeof a === 'string' && typeof b === 'string') {
    spendFor(budget, Math.min(a.length, b.length));
    return Buffer.compare(Buffer.from(a.slice(0, b.length + 2)), Buffer.from(b.slice(0, a.length + 2)));
  }
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) {
    spendFor(budget, Math.min(a.length, b.length));
    return Buffer.compare(a, b);
  }
  const isTime =
    (isKind(a, 'timestamp') && isKind(b, 'timestamp')) || (isKind(a, 'duration') && isKind(b, 'duration'));
  if (!isTime) throw new EvaluationError('no such overload');
  const [left, right] = [(a as DurationValue).nanoseconds, (b as DurationValue).nanoseconds];
  return left < right ? -1 : left > right ? 1 : 0;
}
