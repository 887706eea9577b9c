/**
 * The one form of everything that Trivet stores as JSON for itself: in the datastore, in objects of the API,
 * and in files. A declaration says where the record is, how it looks, and what happens when it is damaged.
 * `image/dev/stored-records.ts` lists all declarations, and notices a changed schema. Pure.
 */
import type * as z from 'zod';

/** Capitals in a name stand for a part that varies, as in `nodes/ID`. */
export type Place =
  /** A key below the cluster's own prefix. */
  | { readonly datastore: string }
  /** `NAME/KEY` in `kube-system`. */
  | { readonly configMap: string }
  | { readonly secret: string }
  /** `KIND NAME`, such as `Node trivet/system`. The object's name may stand between them. */
  | { readonly annotation: string }
  /** Relative to the data directory, unless it is absolute. */
  | { readonly file: string };

export interface RecordDeclaration<Value, Empty> {
  /** Completes "… is damaged" for a person, such as "the list of operators". */
  readonly title: string;
  readonly place: Place;
  /**
   * Raise it, and add a migration, if the schema refuses a stored value, or reads it with another meaning.
   * From 2 on, the JSON has it as `recordVersion`.
   */
  readonly version: number;
  readonly schema: z.ZodType<Value>;
  /** The value while nothing is stored. */
  readonly empty: Empty;
  /**
   * `useEmpty` is only for a record that can be observed again. If forgetting it could erase data, grant
   * access or repeat an action, give the sentence that tells an operator what to do: reading then throws.
   */
  readonly whenDamaged: 'useEmpty' | { readonly advice: string };
}

export interface StoredRecord<Value, Empty = Value> extends RecordDeclaration<Value, Empty> {
  /** @throws RecordError */
  readonly decode: (stored: string | Uint8Array | null | undefined) => Value | Empty;
  readonly encode: (value: Value) => string;
}

export class RecordError extends Error {
  override readonly name = 'RecordError';
  /** `otherVersion` is never treated as damage, so that no version overwrites what it cannot read. */
  readonly code: 'damagedRecord' | 'otherVersion';

  constructor(code: RecordError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

export function defineRecord<Value, const Empty extends Value | null>(
  declaration: RecordDeclaration<Value, Empty>,
): StoredRecord<Value, Empty> {
  const { version } = declaration;
  return {
    ...declaration,
    decode: (stored) =>
      stored === null || stored === undefined ? declaration.empty : decode(declaration, stored),
    encode: (value) => JSON.stringify(version === 1 ? value : { ...value, recordVersion: version }),
  };
}

/**
 * Returns null where `decode` throws. This is for a reader that reports it in its own words, and for one
 * that a single record among many must not stop.
 */
export function decodeOrNull<Value, Empty>(
  record: StoredRecord<Value, Empty>,
  stored: string | null,
): Value | Empty | null {
  try {
    return record.decode(stored);
  } catch (error) {
    if (error instanceof RecordError) return null;
    throw error;
  }
}

function decode<Value, Empty>(
  record: RecordDeclaration<Value, Empty>,
  stored: string | Uint8Array,
): Value | Empty {
  const json = parseJson(typeof stored === 'string' ? stored : new TextDecoder().decode(stored));
  const subject = `Trivet cannot read ${record.title} (${describePlace(record.place)})`;
  const found = (json as { recordVersion?: unknown } | null | undefined)?.recordVersion ?? 1;
  if (json !== undefined && typeof found === 'number' && found !== record.version) {
    const step =
      found > record.version ? 'Update this machine.' : 'It is migrated when all machines are updated.';
    throw new RecordError('otherVersion', `${subject}, because it has the format ${found}. ${step}`);
  }
  const parsed = record.schema.safeParse(json);
  if (parsed.success) return parsed.data;
  if (record.whenDamaged === 'useEmpty') return record.empty;
  // The message names no value, because a record can hold secrets.
  throw new RecordError('damagedRecord', `${subject}, because it is damaged. ${record.whenDamaged.advice}`);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

const placeNames = {
  datastore: 'key',
  configMap: 'ConfigMap',
  secret: 'Secret',
  annotation: 'annotation of a',
  file: 'file',
};

export function describePlace(place: Place): string {
  const [kind, name] = Object.entries(place)[0] as [keyof typeof placeNames, string];
  return `${placeNames[kind]} ${name}`;
}
