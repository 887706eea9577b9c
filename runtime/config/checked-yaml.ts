/**
 * Reads a YAML text and checks it against a schema. Recipes and the agent's configuration are both read this
 * way. All faults that the schema finds are reported together, each with file, line, field, the problem, and
 * what is expected instead. Syntax errors are reported first, without the schema's faults.
 */
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  LineCounter,
  parseDocument,
  visit,
  type YAMLMap,
  YAMLParseError,
} from 'yaml';
import type { z } from 'zod';
import { decodeYaml } from './decode-yaml.ts';
import {
  describeUnknownFields,
  type FieldPath,
  lineOf,
  refuseIssues,
  refuseSyntax,
  refuseText,
  refuseTraps,
  unknownFieldsIn,
  type YamlFaultsError,
} from './yaml-faults.ts';
import {
  findStructureTrap,
  isBlock,
  type TextRange,
  type Trap,
  trapIn,
  trapInAlias,
  trapInPair,
} from './yaml-traps.ts';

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

/** Decodes a file by its byte-order mark. Throws `YamlFaultsError` for unsupported encodings. */
export function requireText(bytes: Uint8Array, file: string): string {
  const decoded = decodeYaml(bytes);
  if (decoded.kind === 'undecodable') throw refuseText(file, decoded.problem, decoded.line);
  return decoded.text;
}

/** Whether the text has no fields, only comments and empty lines. Such a text is valid, and sets nothing. */
export function hasOnlyComments(text: string): boolean {
  return text.split('\n').every((line) => /^\s*(#|$)/.test(line));
}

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
  const lines = new LineCounter();
  const { document, traps, blocks } = readDocument(text, file, lines);
  const source = { file, document, lines, schema };
  /**
   * If a hidden character breaks the structure, report only that character, because the other faults follow
   * from it.
   */
  const refuse = (otherwise: () => YamlFaultsError): YamlFaultsError => {
    const trap = findStructureTrap(text, blocks);
    return trap === null ? otherwise() : refuseTraps(file, [trap], lines);
  };
  if (document.errors.length > 0) throw refuse(() => refuseSyntax(file, document.errors, lines));
  if (traps.length > 0) throw refuseTraps(file, traps, lines);
  if (!isMap(document.contents)) throw refuse(() => refuseText(file, noMap));
  if (verbatim !== null) keepAsTyped(document.getIn(verbatim, true));
  const own = plainValue(document, file);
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
    // Name the unknown fields too: a missing field is often a misspelt one.
    const issues = [...unknownIssues, ...result.error.issues];
    throw refuse(() => refuseIssues(source, issues));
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

function keepAsTyped(map: unknown): void {
  for (const { value } of isMap(map) ? map.items : []) if (isScalar(value)) value.value = value.source ?? '';
}

function saysNothing(value: unknown): boolean {
  return isPlainMap(value) && Object.values(value).every(saysNothing);
}

function withoutFields(root: unknown, paths: readonly FieldPath[]): unknown {
  const copy: unknown = structuredClone(root);
  for (const path of paths) {
    let holder = copy;
    for (const step of path.slice(0, -1))
      holder = (holder as Record<PropertyKey, unknown> | undefined)?.[step];
    if (typeof holder === 'object' && holder !== null) Reflect.deleteProperty(holder, path.at(-1)!);
  }
  return copy;
}

/** Parses the text. Extremely deep nesting overflows the parser's stack, which is caught here. */
function readDocument(
  text: string,
  file: string,
  lines: LineCounter,
): { readonly document: Document } & Seen {
  try {
    // `uniqueKeys` is off, because the parser would compare each key of a map with every other. For tens of
    // thousands of keys, these comparisons take minutes.
    const options = {
      lineCounter: lines,
      prettyErrors: false,
      logLevel: 'error',
      uniqueKeys: false,
    } as const;
    const document = parseDocument(text, options);
    // The parser mistakes a value that begins with "!" for a tag, and drops the value. Report such a value as
    // an error.
    document.errors.push(
      ...document.warnings
        .filter(({ code }) => code === 'TAG_RESOLVE_FAILED')
        .map(({ pos, code, message }) => new YAMLParseError(pos, code, message)),
    );
    return { document, ...lookThrough(document) };
  } catch (error) {
    throw unreadable(file, error);
  }
}

interface Seen {
  /** Characters that make the text mean something other than it appears to (see `yaml-traps.ts`). */
  readonly traps: readonly Trap[];
  /** The positions of block texts, which begin with `|` or `>`. */
  readonly blocks: readonly TextRange[];
}

/** Finds traps, block texts and duplicate keys. Duplicate keys become errors of the document. */
function lookThrough(document: Document): Seen {
  const traps: Trap[] = [];
  const blocks: TextRange[] = [];
  const anchors = new Set<string>();
  const note = (trap: Trap | null): void => {
    if (trap !== null) traps.push(trap);
  };
  visit(document, {
    Node: (_, node) => {
      if ('anchor' in node && typeof node.anchor === 'string') anchors.add(node.anchor);
      if (isMap(node)) reportDuplicateKeys(node, document);
      if (isScalar(node)) note(trapIn(node));
      if (isScalar(node) && isBlock(node))
        blocks.push({ from: node.range?.[0] ?? 0, to: node.range?.[1] ?? 0 });
      if (isAlias(node)) note(trapInAlias(node, anchors));
    },
    Pair: (_, pair) => note(trapInPair(pair)),
  });
  return { traps, blocks };
}

function reportDuplicateKeys(map: YAMLMap, document: Document): void {
  const seen = new Set<unknown>();
  for (const { key } of map.items) {
    if (!isScalar(key)) continue;
    const [start = 0, end = 0] = key.range ?? [];
    if (seen.has(key.value)) {
      document.errors.push(new YAMLParseError([start, end], 'DUPLICATE_KEY', 'Map keys must be unique'));
    }
    seen.add(key.value);
  }
}

function unreadable(file: string, error: unknown): YamlFaultsError {
  const reason = error instanceof RangeError ? 'it is nested too deeply' : (error as Error).message;
  return refuseText(file, `this cannot be read: ${reason}`);
}

/**
 * Converts the document to plain values. This fails if an alias has no target, contains itself, or expands to
 * too much data.
 */
function plainValue(document: Document, file: string): unknown {
  try {
    const value: unknown = document.toJS();
    // This throws if a value contains itself. Merging and checking such a value would never end.
    JSON.stringify(value);
    return value;
  } catch (error) {
    throw unreadable(file, error);
  }
}

/** Merges maps field by field. Lists and plain values in `over` replace those in `below`. */
export function mergeOver(below: unknown, over: unknown): unknown {
  if (!isPlainMap(below) || !isPlainMap(over)) return over;
  const merged = new Map(Object.entries(below));
  for (const [key, value] of Object.entries(over)) merged.set(key, mergeOver(merged.get(key), value));
  return Object.fromEntries(merged);
}

function isPlainMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
