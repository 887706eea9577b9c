/** Finds the set of fields of an object, and the fields in which two objects differ. */
import { isObject, isSameJson, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import { fieldElement } from './element.ts';
import { type FieldSet, type Path, setOf } from './field-set.ts';
import { itemShape, itemsOf, resolve, type Shape, shapeBelow } from './shape.ts';

/** The fields that a manager owns after applying this object. */
export function fieldsOf(shape: Shape, object: JsonValue): FieldSet {
  return setOf(ownPaths(shape, object, []));
}

function* ownPaths(shape: Shape, value: JsonValue, path: Path): Generator<Path> {
  const here = resolve(shape, value);
  if (here.kind === 'leaf') {
    if (path.length > 0) yield path;
  } else if (here.kind === 'map') {
    for (const [name, item] of entriesOf(value)) {
      const below = [...path, fieldElement(name)];
      yield* ownPaths(shapeBelow(here, name), item, below);
      // The line above has listed the contents of the field. List the field itself only if it is empty, or if
      // it is a key of a map.
      const isEmpty = item === null || (isObject(item) && entriesOf(item).length === 0);
      if (isEmpty || !here.fields.has(name)) yield below;
    }
  } else {
    for (const [element, [item, ...more]] of itemsOf(here, value)) {
      const below = [...path, element];
      if (more.length === 0) yield* ownPaths(itemShape(here), item!, below);
      yield below;
    }
  }
}

export interface Comparison {
  readonly added: FieldSet;
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

/** The fields in which the second object differs from the first. */
export function compareObjects(shape: Shape, before: JsonValue, after: JsonValue): Comparison {
  const found: Found = { added: [], modified: [], removed: [] };
  compareValues(shape, { before, after }, [], found);
  return { added: setOf(found.added), modified: setOf(found.modified), removed: setOf(found.removed) };
}

interface Found {
  readonly added: Path[];
  readonly modified: Path[];
  readonly removed: Path[];
}

/** The values of a field in two objects; undefined if an object does not have the field. */
interface Pair {
  readonly before: JsonValue | undefined;
  readonly after: JsonValue | undefined;
}

function compareValues(shape: Shape, pair: Pair, path: Path, found: Found): void {
  const { before, after } = pair;
  if (before === after && typeof before === 'string') return;
  const shapes = [resolve(shape, before ?? after), resolve(shape, after ?? before)];
  // Without a schema, a value can change from an object to another type, or from another type to an object.
  // The two values are then compared both by field and as a whole.
  const kinds = shapes[0]!.kind === shapes[1]!.kind ? shapes.slice(1) : shapes;
  const isLeaf = kinds.map((kind) => compareAs(kind, pair, path, found)).at(-1);
  if (isLeaf === true || path.length === 0) return;
  if (before === undefined) found.added.push(path);
  else if (after === undefined) found.removed.push(path);
}

/** Returns true if the value is compared as a whole. */
function compareAs(shape: ReturnType<typeof resolve>, pair: Pair, path: Path, found: Found): boolean {
  const { before, after } = pair;
  if (shape.kind === 'leaf' || (isBare(shape, before) && isBare(shape, after))) {
    compareLeaf(pair, path, found);
    return true;
  }
  if (shape.kind === 'map') {
    const compare = (name: string): void => {
      const both = { before: fieldOf(before, name), after: fieldOf(after, name) };
      if (both.before === both.after && (both.before === undefined || typeof both.before === 'string'))
        return;
      compareValues(shapeBelow(shape, name), both, [...path, fieldElement(name)], found);
    };
    for (const name of namesOf(before)) if (fieldOf(before, name) !== undefined) compare(name);
    for (const name of namesOf(after)) if (fieldOf(before, name) === undefined) compare(name);
    return false;
  }
  const [left, right] = [itemsOf(shape, before), itemsOf(shape, after)];
  for (const element of new Set([...left.keys(), ...right.keys()])) {
    const both = { before: left.get(element)?.[0], after: right.get(element)?.[0] };
    compareValues(itemShape(shape), both, [...path, element], found);
  }
  return false;
}

function compareLeaf({ before, after }: Pair, path: Path, found: Found): void {
  if (path.length === 0) return;
  if (before === undefined) found.added.push(path);
  else if (after === undefined) found.removed.push(path);
  else if (!isSameJson(before, after)) found.modified.push(path);
}

/**
 * Whether the value is empty or null, or has a type that does not match its shape. There are then no fields
 * to compare.
 */
function isBare(shape: Shape, value: JsonValue | undefined): boolean {
  if (shape.kind === 'map') return namesOf(value).every((name) => fieldOf(value, name) === undefined);
  return !Array.isArray(value) || value.length === 0;
}

function namesOf(value: JsonValue | undefined): readonly string[] {
  return isObject(value) ? Object.keys(value) : [];
}

function fieldOf(value: JsonValue | undefined, name: string): JsonValue | undefined {
  return isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
}

function entriesOf(value: JsonValue | undefined): readonly (readonly [string, JsonValue])[] {
  if (!isObject(value)) return [];
  return Object.entries(value).filter((entry): entry is [string, JsonValue] => entry[1] !== undefined);
}
