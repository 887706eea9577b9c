/**
 * Writes the messages about faults in a YAML text, each with file, line, field, the problem, and what is
 * expected instead. `read-yaml.ts` and `checked-yaml.ts` find the faults.
 */
import { type Document, isMap, isNode, isPair } from 'yaml';
import type { z } from 'zod';
import { nearestWord } from './did-you-mean.ts';
import { showName, showValue } from './shown-value.ts';
import type { Trap } from './yaml-traps.ts';

/** The text cannot be used. The message has one line for each fault. */
export class YamlFaultsError extends Error {
  override readonly name = 'YamlFaultsError';
  readonly count: number;
  /** The faults in the message, for programs. Empty if only their sentences are known. */
  readonly faults: readonly (Fault & { readonly file: string })[];

  constructor(lines: readonly string[], count: number, faults: YamlFaultsError['faults'] = []) {
    super(lines.join('\n'));
    this.faults = faults;
    this.count = count;
  }
}

/** Names of fields and positions in lists, from the outermost to the innermost. */
export type FieldPath = readonly PropertyKey[];

/**
 * The maximum number of faults in a message. People do not read more, and the limit keeps a hostile text from
 * taking much time.
 */
const maxFaults = 20;

export interface YamlSource {
  readonly file: string;
  readonly document: Document;
  readonly lineAt: (offset: number) => number;
}

interface Source extends YamlSource {
  readonly value: unknown;
  readonly schema: z.ZodType;
}

interface Fault {
  readonly line: number;
  readonly field: string;
  readonly message: string;
}

/** Returns the error for a text that is YAML, but does not mean what it seems to mean. */
export function refuseTraps({ file, lineAt }: YamlSource, traps: readonly Trap[]): YamlFaultsError {
  const shown = traps
    .slice(0, maxFaults)
    .map(({ offset, message }) => ({ line: lineAt(offset), field: '', message }));
  return refusal(file, shown, traps.length);
}

/** Returns the error for a text that does not fit its schema. */
export function refuseIssues(source: Source, all: readonly z.core.$ZodIssue[]): YamlFaultsError {
  const issues = firstOfEachField(all);
  const shown = issues.slice(0, maxFaults).flatMap((issue) => issueFaults(issue, source, []));
  return refusal(source.file, shown, countFaults(issues));
}

/**
 * Keeps one issue for each field, because a wrong value often breaks several rules and the other messages
 * would be misleading.
 */
function firstOfEachField(issues: readonly z.core.$ZodIssue[]): readonly z.core.$ZodIssue[] {
  const seen = new Set<string>();
  return issues.filter((issue) => {
    if (issue.code === 'unrecognized_keys') return true;
    const key = JSON.stringify(issue.path);
    if (seen.has(key)) return false;
    seen.add(key);
    return true;
  });
}

/**
 * Returns the error for a text that cannot be used at all, for example because of its encoding or its size.
 */
export function refuseText(file: string, message: string, line = 1): YamlFaultsError {
  return refusal(file, [{ line, field: '', message }]);
}

/** Returns the unknown fields that these issues name. */
export function unknownFieldsIn(issues: readonly z.core.$ZodIssue[]): readonly FieldPath[] {
  return issues.flatMap((issue) =>
    issue.code === 'unrecognized_keys' ? issue.keys.map((key) => [...issue.path, key]) : [],
  );
}

/** Returns a sentence with file and line for each field, up to `maxFaults`. */
export function describeUnknownFields(source: Source, paths: readonly FieldPath[]): readonly string[] {
  const told = paths.slice(0, maxFaults).map((path) => {
    return sentenceOf(source.file, unknownField(path.slice(0, -1), String(path.at(-1)), source));
  });
  const more = paths.length - told.length;
  return more > 0 ? [...told, `${source.file}: and ${more} more fields`] : told;
}

/** @param count the total number of faults, if `faults` has only some of them */
function refusal(file: string, faults: readonly Fault[], count = faults.length): YamlFaultsError {
  const sorted = [...faults].sort((a, b) => a.line - b.line).slice(0, maxFaults);
  const told = sorted.map((fault) => sentenceOf(file, fault));
  const more = count - told.length;
  const lines = more > 0 ? [...told, `${file}: and ${more} more faults`] : told;
  return new YamlFaultsError(
    lines,
    count,
    sorted.map((fault) => ({ file, ...fault })),
  );
}

function sentenceOf(file: string, { line, field, message }: Fault): string {
  return `${file}, line ${line}: ${field === '' ? '' : `${field}: `}${message}`;
}

function countFaults(issues: readonly z.core.$ZodIssue[]): number {
  const counts = issues.map((issue) => (issue.code === 'unrecognized_keys' ? issue.keys.length : 1));
  return counts.reduce((sum, count) => sum + count, 0);
}

/** If a field allows several kinds of value, returns the issues for the kind that was written. */
function closestBranch(
  branches: readonly (readonly z.core.$ZodIssue[])[],
): readonly z.core.$ZodIssue[] | undefined {
  return branches.find((issues) =>
    issues.every((issue) => issue.code !== 'invalid_type' || issue.path.length > 0),
  );
}

function issueFaults(issue: z.core.$ZodIssue, source: Source, above: FieldPath): Fault[] {
  const path = [...above, ...issue.path];
  if (issue.code === 'invalid_union') {
    const branch = closestBranch(issue.errors);
    if (branch !== undefined) return branch.flatMap((inner) => issueFaults(inner, source, path));
  }
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.slice(0, maxFaults).map((key) => unknownField(path, key, source));
  }
  return [{ line: lineOf(path, source), field: fieldName(path), message: describe(issue, path, source) }];
}

function unknownField(path: FieldPath, key: string, source: Source): Fault {
  const known = knownFields(source.schema, path);
  const nearest = nearestWord(key, known);
  const elsewhere = otherLocations[key];
  const isElsewhere = elsewhere !== undefined && path.length === 0 && known.includes(elsewhere[0]);
  const isOfMachine = machineSections.includes(key) && path.length === 0 && known.includes('discovery');
  const others = isOfMachine
    ? `write it into machine.yaml on the boot partition${key === 'network' ? ', or into network.yaml for running machines' : ''}`
    : `known here: ${known.join(', ')}`;
  const right = nearest ? `did you mean "${nearest}"?` : others;
  return {
    line: lineOf([...path, key], source),
    field: fieldName([...path, showName(key, nearest !== undefined)]),
    message: `there is no such field; ${isElsewhere ? `write "${elsewhere.join('.')}" instead` : right}`,
  };
}

/** Sections of `machine.yaml` that people look for in the agent's configuration. */
const machineSections: readonly string[] = ['network', 'proxy'];

/**
 * Fields that people often write at the top level of a configuration or recipe, and where each one belongs.
 */
const otherLocations: Readonly<Partial<Record<string, readonly [section: string, field: string]>>> = {
  api: ['agent', 'api'],
  hostname: ['node', 'name'],
  secret: ['cluster', 'secret'],
  token: ['cluster', 'token'],
};

/**
 * Returns the names of the schema's fields at a path. A position in a list leads to the schema of its
 * elements.
 */
function knownFields(root: z.ZodType, path: FieldPath): string[] {
  let schema: unknown = root;
  for (const step of path) {
    schema = typeof step === 'number' ? unwrap(schema)?.element : unwrap(schema)?.shape?.[String(step)];
  }
  return Object.keys(unwrap(schema)?.shape ?? {});
}

interface SchemaParts {
  readonly shape?: Readonly<Record<string, unknown>>;
  readonly element?: unknown;
}

/** Removes wrappers such as optional and default from the schema. */
function unwrap(schema: unknown): SchemaParts | undefined {
  let current = schema as { _zod?: { def?: { innerType?: unknown } } } & SchemaParts;
  while (current?._zod?.def?.innerType !== undefined) current = current._zod.def.innerType as typeof current;
  return current;
}

function describe(issue: z.core.$ZodIssue, path: FieldPath, source: Source): string {
  const value = valueAt(source.value, path);
  if (value === undefined && issue.code !== 'custom') return `is missing; it ${expectation(issue)}`;
  switch (issue.code) {
    case 'invalid_type':
      return `${expectation(issue)}, not ${showValue(value, path)}`;
    case 'invalid_value':
      return `${expectation(issue)}, not ${showValue(value, path).replace(/^the text /, '')}`;
    case 'too_small':
    case 'too_big':
      return issue.message.startsWith('must') ? issue.message : expectation(issue);
    default:
      return issue.message + hintOnLetters(issue.message, value);
  }
}

/** Returns a hint if the value has characters such as "ü", which is a letter but not allowed in names. */
function hintOnLetters(message: string, value: unknown): string {
  const isOther = typeof value === 'string' && /[^\p{ASCII}]/u.test(value);
  return isOther && message.includes('letters') && !message.includes('ASCII')
    ? ' (a to z, without accents)'
    : '';
}

function expectation(issue: z.core.$ZodIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      return `must be ${typeNames[issue.expected] ?? issue.expected}`;
    case 'invalid_value':
      return `must be ${issue.values.map((value) => JSON.stringify(value)).join(' or ')}`;
    case 'too_small':
      return `must be at least ${issue.minimum}`;
    case 'too_big':
      return `must be at most ${issue.maximum}`;
    default:
      return issue.message;
  }
}

const typeNames: Readonly<Record<string, string>> = {
  string: 'text (in quotes when it looks like a number)',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'a map of fields',
};

export function valueAt(root: unknown, path: FieldPath): unknown {
  let value = root;
  for (const step of path) value = (value as Record<PropertyKey, unknown> | null | undefined)?.[step];
  return value;
}

function fieldName(path: FieldPath): string {
  return path
    .map((step, index) => (typeof step === 'number' ? `[${step}]` : `${index ? '.' : ''}${String(step)}`))
    .join('');
}

/** Returns the line of a field's name. If the field is missing, returns the line of its parent. */
export function lineOf(path: FieldPath, source: YamlSource): number {
  for (let length = path.length; length > 0; length -= 1) {
    const holder =
      length > 1 ? source.document.getIn(path.slice(0, length - 1) as unknown[]) : source.document.contents;
    const offset = offsetIn(holder, path[length - 1]!);
    if (offset !== undefined) return source.lineAt(offset);
  }
  return 1;
}

function offsetIn(holder: unknown, step: PropertyKey): number | undefined {
  if (isMap(holder)) {
    const pair = holder.items.find((item) => isNode(item.key) && String(item.key) === String(step));
    return isPair(pair) && isNode(pair.key) ? pair.key.range?.[0] : undefined;
  }
  if (holder !== null && typeof holder === 'object' && 'items' in holder) {
    const item = (holder.items as unknown[])[Number(step)];
    return isNode(item) ? item.range?.[0] : undefined;
  }
  return undefined;
}
