/**
 * Describes which parts of a type can be owned separately in server-side apply. The description is derived
 * from the registry's types, or from the object itself if its kind has no schema.
 */
import { mergeRule } from '../../api/schemas/merge-rules.ts';
import { isObject, type JsonObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import type { ApiField, ApiType } from '../../api/schemas/registry.ts';
import { type Element, indexElement, keyElement, valueElement } from './element.ts';

export type Shape =
  /** A scalar, or an atomic list or map. */
  | { readonly kind: 'leaf'; readonly holds: 'scalar' | 'list' | 'map' | 'any' }
  | {
      readonly kind: 'map';
      readonly fields: ReadonlyMap<string, Shape>;
      /** The shape of the fields that the schema does not name; null if it allows no such fields. */
      readonly others: Shape | null;
    }
  | { readonly kind: 'set' }
  | {
      readonly kind: 'associative';
      readonly keys: readonly string[];
      /** The default values of the keys that an item may leave out. */
      readonly defaults: ReadonlyMap<string, JsonValue>;
      readonly item: Shape;
    }
  /** Derived from the value: objects are merged by field, all other values are atomic. */
  | { readonly kind: 'deduced' };

export type ListShape = Extract<Shape, { readonly kind: 'set' | 'associative' }>;

const scalar: Shape = { kind: 'leaf', holds: 'scalar' };
const deduced: Shape = { kind: 'deduced' };
const deducedMap = { kind: 'map', fields: new Map<string, Shape>(), others: deduced } as const;
const anyLeaf: Shape = { kind: 'leaf', holds: 'any' };

/** The shape of a type in the registry. Null stands for a kind without a schema. */
export function shapeOf(type: ApiType | null): Shape {
  return type === null ? deduced : typeShape(type, new Map());
}

/** Creates one shape for each type, because types can refer to each other recursively. */
function typeShape(type: ApiType, made: Map<string, Shape>): Shape {
  if (type.isAtomic) return { kind: 'leaf', holds: 'map' };
  const known = made.get(type.name);
  if (known !== undefined) return known;
  const fields = new Map<string, Shape>();
  const shape: Shape = { kind: 'map', fields, others: null };
  made.set(type.name, shape);
  if (type.isKind) for (const name of ['apiVersion', 'kind']) fields.set(name, scalar);
  addFields(type, fields, made);
  return shape;
}

function addFields(type: ApiType, fields: Map<string, Shape>, made: Map<string, Shape>): void {
  for (const field of type.fields) {
    if (field.json === '' && field.of.kind === 'message') addFields(field.of.type, fields, made);
    else fields.set(field.json, fieldShape(field, made));
  }
}

function fieldShape(field: ApiField, made: Map<string, Shape>): Shape {
  const rule = mergeRule(field);
  if (rule.kind === 'set') return { kind: 'set' };
  if (rule.kind === 'atomic') return { kind: 'leaf', holds: wholeOf(field) };
  if (rule.kind === 'associative') {
    const type = field.of.kind === 'message' ? field.of.type : null;
    const defaults = rule.keys.map((key) => [key, type?.fields.find(({ json }) => json === key)?.default]);
    return {
      kind: 'associative',
      keys: rule.keys,
      defaults: new Map(defaults.filter(([, value]) => value !== undefined) as [string, JsonValue][]),
      item: type === null ? anyLeaf : typeShape(type, made),
    };
  }
  const value = field.of.kind === 'message' ? typeShape(field.of.type, made) : null;
  if (field.shape !== 'map') return value ?? deduced;
  // Values of all other types, such as lists of strings, are atomic.
  const others = value ?? (field.of.kind === 'scalar' ? scalar : anyLeaf);
  return { kind: 'map', fields: new Map(), others };
}

function wholeOf(field: ApiField): 'scalar' | 'list' | 'map' | 'any' {
  if (field.shape !== 'single') return field.shape;
  if (field.of.kind === 'message') return 'map';
  return field.of.kind === 'scalar' ? 'scalar' : 'any';
}

/**
 * Returns the shape for this value. If the shape is deduced, an object is a map, and any other value is a
 * leaf.
 */
export function resolve(shape: Shape, value: JsonValue | undefined): Exclude<Shape, { kind: 'deduced' }> {
  if (shape.kind !== 'deduced') return shape;
  return isObject(value) ? deducedMap : { kind: 'leaf', holds: 'any' };
}

/**
 * The shape of a field or key of a map. If the schema does not name it, its shape is derived from its value.
 */
export function shapeBelow(shape: Extract<Shape, { kind: 'map' }>, name: string): Shape {
  return shape.fields.get(name) ?? shape.others ?? deduced;
}

export function itemShape(shape: ListShape): Shape {
  return shape.kind === 'set' ? anyLeaf : shape.item;
}

/**
 * Groups the items of a list by the path step (`Element`) that identifies them. An invalid item (see
 * `itemElement`) is identified by its index.
 */
export function itemsOf(shape: ListShape, value: JsonValue | undefined): Map<Element, JsonValue[]> {
  const items = new Map<Element, JsonValue[]>();
  if (!Array.isArray(value)) return items;
  for (const [index, item] of value.entries()) {
    const element = itemElement(shape, item as JsonValue) ?? indexElement(index);
    const same = items.get(element);
    if (same === undefined) items.set(element, [item as JsonValue]);
    else same.push(item as JsonValue);
  }
  return items;
}

/**
 * The element that identifies an item. Null if the item is invalid. In a set, objects and lists are invalid.
 * In an associative list, an item must be an object, and must have every key that has no default.
 */
export function itemElement(shape: ListShape, item: JsonValue): Element | null {
  if (shape.kind === 'set') return item !== null && typeof item === 'object' ? null : valueElement(item);
  return missingKey(shape, item) === null ? keyElement(keysOf(shape, item as JsonObject)) : null;
}

function keysOf(shape: Extract<Shape, { kind: 'associative' }>, item: JsonObject): JsonObject {
  const valueAt = (key: string): JsonValue => (hasKey(item, key) ? item[key]! : shape.defaults.get(key)!);
  return Object.fromEntries(shape.keys.map((key) => [key, valueAt(key)]));
}

/** The name of the first missing key; '' if the item is not an object. Null if no key is missing. */
export function missingKey(shape: Extract<Shape, { kind: 'associative' }>, item: JsonValue): string | null {
  if (!isObject(item)) return '';
  return shape.keys.find((key) => !hasKey(item, key) && !shape.defaults.has(key)) ?? null;
}

function hasKey(item: JsonObject, key: string): boolean {
  return Object.hasOwn(item, key) && item[key] !== undefined && typeof item[key] !== 'object';
}
