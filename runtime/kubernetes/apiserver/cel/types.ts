/**
 * The types of CEL, with which an expression is checked before it is evaluated. (cel-spec, doc/langdef.md)
 * Pure.
 */

export type Type =
  | { readonly kind: ScalarName }
  | { readonly kind: 'list'; readonly element: Type; readonly identity?: ListIdentity }
  | { readonly kind: 'map'; readonly key: Type; readonly value: Type }
  /** The type of an object with a schema. Expressions can read only the fields in `fields`. */
  | { readonly kind: 'object'; readonly name: string; readonly fields: ReadonlyMap<string, FieldType> }
  | { readonly kind: 'optional'; readonly of: Type }
  /** A type of a library; only the library's own functions read its values. */
  | { readonly kind: 'opaque'; readonly name: string }
  /**
   * A type parameter of a signature: it stands for any type, and all its occurrences stand for the same type.
   */
  | { readonly kind: 'parameter'; readonly name: string };

export interface FieldType {
  /** The property's name in JSON; expressions use the escaped name. */
  readonly property: string;
  readonly type: Type;
}

/**
 * How the schema identifies the items of a list (`x-kubernetes-list-type`: `set` or `map`). The order of such
 * items does not matter. Other lists are compared item by item.
 */
export type ListIdentity =
  { readonly kind: 'set' } | { readonly kind: 'keys'; readonly keys: readonly string[] };

const scalars = [
  'dyn',
  'null',
  'bool',
  'int',
  'uint',
  'double',
  'string',
  'bytes',
  'timestamp',
  'duration',
  'type',
] as const;
export type ScalarName = (typeof scalars)[number];

export const dyn: Type = { kind: 'dyn' };
export const bool: Type = { kind: 'bool' };
export const int: Type = { kind: 'int' };
export const string: Type = { kind: 'string' };

export function listOf(element: Type): Type {
  return { kind: 'list', element };
}

export function mapOf(key: Type, value: Type): Type {
  return { kind: 'map', key, value };
}

export function optionalOf(of: Type): Type {
  return { kind: 'optional', of };
}

export function isScalarName(name: string): name is ScalarName {
  return (scalars as readonly string[]).includes(name);
}

/** The name of the type in cel-go's errors. */
export function formatType(type: Type): string {
  switch (type.kind) {
    case 'list':
      return `list(${formatType(type.element)})`;
    case 'map':
      return `map(${formatType(type.key)}, ${formatType(type.value)})`;
    case 'optional':
      return `optional_type(${formatType(type.of)})`;
    case 'object':
    case 'opaque':
    case 'parameter':
      return type.name;
    default:
      return type.kind;
  }
}

/** Maps each type parameter of a signature to its actual type, if that type is known yet. */
export type Bound = Map<string, Type>;

const takesNull: ReadonlySet<string> = new Set(['object', 'opaque', 'timestamp', 'duration', 'optional']);

/** Whether a value of type `given` fits where `wanted` is expected. Binds the type parameters of `wanted`. */
export function isAssignable(wanted: Type, given: Type, bound: Bound): boolean {
  if (wanted.kind === 'parameter') return bind(wanted.name, given, bound);
  if (wanted.kind === 'dyn' || given.kind === 'dyn') return true;
  if (given.kind === 'null' && takesNull.has(wanted.kind)) return true;
  switch (wanted.kind) {
    case 'list':
      return given.kind === 'list' && isAssignable(wanted.element, given.element, bound);
    case 'map':
      return (
        (given.kind === 'map' &&
          isAssignable(wanted.key, given.key, bound) &&
          isAssignable(wanted.value, given.value, bound)) ||
        (given.kind === 'object' && wanted.key.kind === 'parameter')
      );
    case 'optional':
      return given.kind === 'optional' && isAssignable(wanted.of, given.of, bound);
    case 'object':
    case 'opaque':
      return given.kind === wanted.kind && given.name === wanted.name;
    default:
      return given.kind === wanted.kind;
  }
}

function bind(name: string, given: Type, bound: Bound): boolean {
  const known = bound.get(name);
  if (known === undefined || known.kind === 'dyn' || isAssignable(given, known, new Map())) {
    // Bind the parameter to `given`, so that for example an object type replaces null. But keep an earlier
    // dyn, because it includes every type.
    if (known === undefined || given.kind !== 'null') bound.set(name, known?.kind === 'dyn' ? known : given);
    return true;
  }
  return isAssignable(known, given, new Map());
}

/** Replaces the type parameters of a signature. Unknown ones become dyn. */
export function substitute(type: Type, bound: Bound): Type {
  switch (type.kind) {
    case 'parameter':
      return bound.get(type.name) ?? dyn;
    case 'list':
      return listOf(substitute(type.element, bound));
    case 'map':
      return mapOf(substitute(type.key, bound), substitute(type.value, bound));
    case 'optional':
      return optionalOf(substitute(type.of, bound));
    default:
      return type;
  }
}

/** A type that includes both types; dyn if neither includes the other. */
export function join(a: Type, b: Type): Type {
  if (isAssignable(a, b, new Map())) return a.kind === 'null' ? b : a;
  return isAssignable(b, a, new Map()) ? b : dyn;
}

/** The number of types of which this type consists, without the fields of objects. */
export function countParts(type: Type): number {
  if (type.kind === 'map') return 1 + countParts(type.key) + countParts(type.value);
  if (type.kind === 'list') return 1 + countParts(type.element);
  return type.kind === 'optional' ? 1 + countParts(type.of) : 1;
}
