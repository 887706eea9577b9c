/**
 * Reads a YAML text and checks it against a schema. Recipes and the agent's configuration are both read this
 * way. All faults that the schema finds are reported together, each with file, line, field, the problem, and
 * what is expected instead. Syntax errors are reported first, without the schema's faults.
 */
import { isDeepStrictEqual } from 'node:util';
import { isMap, isPair, type Scalar } from 'yaml';
import type { z } from 'zod';
import { readYaml } from './read-yaml.ts';
import {
  describeUnknownFields,
  type FieldPath,
  lineOf,
  refuseIssues,
  refuseText,
  unknownFieldsIn,
  valueAt,
} from './yaml-faults.ts';

export interface CheckedYaml<Value> {
  readonly value: Value;
  /** The fields as they are written, merged over the parameter `below`, without defaults. */
  readonly written: Readonly<Record<string, unknown>>;
  /** The fields of this text alone. */
  readonly own: Readonly<Record<string, unknown>>;
  /**
   * Sentences, with line numbers, about fields that the schema does not have. `value`, `written` and `own` do
   * not contain these fields.
   */
  readonly ignored: readonly string[];
  /** Returns the line of a field in the text. */
  lineOf(path: FieldPath): number;
}

/**
 * Whether fields that the schema does not have are refused or ignored. Devices ignore them and use the other
 * fields, because the text may be written for a later version of Trivet.
 */
export type UnknownFields = 'refused' | 'ignored';

/**
 * Checks `text` against `schema`, which must be an object schema. Throws `YamlFaultsError`.
 * @param file the file's name in messages
 * @param noMap the message for a text that is not a map, with an example of a field
 * @param below the values that the text overrides. Maps are merged, other values are replaced, and the result
 *   is checked.
 * @param verbatim the place of a map whose values are texts, also if they look like numbers
 */
export function parseCheckedYaml<Schema extends z.ZodType>(
  text: string,
  file: string,
  schema: Schema,
  noMap: string,
  below: Readonly<Record<string, unknown>> = {},
  unknownFields: UnknownFields = 'refused',
  verbatim: FieldPath | null = null,
): CheckedYaml<z.infer<Schema>> {
  const keepAsTyped = (scalar: Scalar, isKey: boolean, path: readonly unknown[]): void => {
    const keys = path.filter(isPair).map(({ key }) => String(key));
    if (!isKey && isMap(path.at(-2)) && isDeepStrictEqual(keys.slice(0, -1), verbatim))
      scalar.value = scalar.source ?? '';
  };
  const yaml = readYaml(text, file, verbatim === null ? {} : { interpret: keepAsTyped });
  const source = { ...yaml, schema };
  const own = yaml.value;
  if (!isMap(yaml.document.contents)) throw refuseText(file, noMap);
  let known = { own, written: mergeOver(below, own) };
  let result = schema.safeParse(known.written);
  const ignored: FieldPath[] = [];
  const unknownIssues: z.core.$ZodIssue[] = [];
  // Validate several times, because other faults can hide some of the unknown fields in a single pass.
  for (let round = 0; !result.success && unknownFields === 'ignored' && round < maxRounds; round += 1) {
    const unknown = unknownFieldsIn(result.error.issues);
    if (unknown.length === 0) break;
    ignored.push(...unknown);
    const { issues } = result.error;
    unknownIssues.push(...issues.filter(({ code }) => code === 'unrecognized_keys'));
    known = { own: withoutFields(known.own, unknown), written: withoutFields(known.written, unknown) };
    // If no known field is left, refuse the text: it is more likely a mistake than a file for a later
    // version.
    if (saysNothing(known.own)) throw refuseIssues(source, issues);
    result = schema.safeParse(known.written);
  }
  if (!result.success) {
    yaml.requireStructure();
    // Name the unknown fields too: a missing field is often a misspelt one.
    throw refuseIssues(source, [...unknownIssues, ...result.error.issues]);
  }
  return {
    value: result.data,
    written: known.written as Record<string, unknown>,
    own: known.own as Record<string, unknown>,
    ignored: describeUnknownFields(source, ignored),
    lineOf: (path) => lineOf(path, source),
  };
}

const maxRounds = 4;

function saysNothing(value: unknown): boolean {
  return isPlainMap(value) && Object.values(value).every(saysNothing);
}

function withoutFields(root: unknown, paths: readonly FieldPath[]): unknown {
  const copy: unknown = structuredClone(root);
  for (const path of paths) {
    const holder = valueAt(copy, path.slice(0, -1));
    if (typeof holder === 'object' && holder !== null) Reflect.deleteProperty(holder, path.at(-1)!);
  }
  return copy;
}

/** Merges maps field by field. Lists and plain values in `over` replace those in `below`. */
export function mergeOver(below: unknown, over: unknown): unknown {
  if (!isPlainMap(below) || !isPlainMap(over)) return over;
  const merged = new Map(Object.entries(below));
  for (const [key, value] of Object.entries(over)) merged.set(key, mergeOver(merged.get(key), value));
  return Object.fromEntries(merged);
}

export function isPlainMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
