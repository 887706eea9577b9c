/**
 * The format of `generated/kubernetes-types.json`, which has every API type with its fields. `npm run
 * generate` writes it, and `registry.ts` reads it.
 *
 * The type of a field is a string: a scalar (`string`, `bool`, `int32`, `int64`, `uint32`, `uint64`,
 * `double`, `bytes`), a type with a special encoding (`SpecialType`), or the name of another type. A name
 * that begins with `.` belongs to the same package. Prefixes are `*` (a Go pointer: a missing value differs
 * from zero), `[]` (a list) and `{}` (a map with strings as keys).
 */

/** Types whose JSON and protobuf forms differ in structure. */
export const specialTypes = [
  'time',
  'microTime',
  'duration',
  'quantity',
  'intOrString',
  // Messages that contain JSON text: an embedded object (`raw`), a field set of server-side apply (`fields`),
  // or any value (`json`).
  'raw',
  'fields',
  'json',
  // A list of strings, which protobuf wraps in a message.
  'strings',
  // Fields in the schema of a custom resource that can hold a schema or something else.
  'schemaOrArray',
  'schemaOrBool',
  'schemaOrStrings',
] as const;

export type SpecialType = (typeof specialTypes)[number];

export interface FieldExtras {
  /** Whether JSON leaves the field out if it is empty. */
  readonly omitEmpty?: true;
  /** Whether JSON also leaves out a time that is not set, in place of writing null. */
  readonly omitZero?: true;
  readonly inline?: true;
  readonly required?: true;
  readonly default?: unknown;
  readonly listType?: 'atomic' | 'set' | 'map';
  readonly listMapKeys?: readonly string[];
  readonly mapType?: 'atomic' | 'granular';
  /** For strategic merge patch: `merge`, `replace`, `retainKeys`, or two of them separated by a comma. */
  readonly patchStrategy?: string;
  readonly patchMergeKey?: string;
  /** The allowed values. */
  readonly enum?: readonly string[];
}

/**
 * The name in JSON, the number in protobuf, the type, and further properties if there are any. Fields are in
 * the order of Go's JSON.
 */
export type FieldRecord = readonly [json: string, number: number, type: string, extras?: FieldExtras];

export interface TypeRecord {
  readonly fields: readonly FieldRecord[];
  /** Set if objects have `apiVersion` and `kind`, which are not in the message. */
  readonly kind?: true;
  /** Server-side apply treats the value as a whole. */
  readonly atomic?: true;
}

export interface PackageRecord {
  /** Null if the package does not belong to an API group. */
  readonly group: string | null;
  readonly version: string;
  /** The names of the types that are kinds, so that a kind can be found without parsing `types`. */
  readonly kinds: readonly string[];
  /** A `Record<string, TypeRecord>` as JSON text, which is parsed when the first of its types is needed. */
  readonly types: string;
}

export interface TypesFile {
  /** The version of Kubernetes' definitions. */
  readonly version: string;
  readonly packages: Readonly<Record<string, PackageRecord>>;
}
