/** Reads one YAML document with the values that kubectl, which follows YAML 1.1, finds in it. Pure. */
import {
  type Document,
  isMap,
  isPair,
  isScalar,
  Lexer,
  LineCounter,
  parseDocument,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import * as z from 'zod';
import { messageOf } from '../../../base/message-of.ts';
import {
  type FieldPath,
  lineOf,
  refuseSyntax,
  refuseText,
  refuseTraps,
  YamlFaultsError,
} from '../../../config/yaml-faults.ts';
import {
  findStructureTrap,
  isBlock,
  type TextRange,
  type Trap,
  trapIn,
  trapInAlias,
  trapInPair,
} from '../../../config/yaml-traps.ts';
import { indentFlowValues } from './indent-flow.ts';
import { isJson, type ManifestDocument } from './split-documents.ts';

export interface ReadOptions {
  /** The file's name in messages. */
  readonly name: string;
  /**
   * Whether a program has written the text. Then `yes` and `no` are booleans, because nobody can edit them.
   */
  readonly isRendered?: boolean;
  /** The parser needs about 250 bytes for each word, mark and gap. Default: what a workstation can hold. */
  readonly maxTokens?: number | undefined;
  /** Takes a sentence about something that kubectl accepts, but that may be a mistake. */
  readonly warn?: ((text: string) => void) | undefined;
}

export interface ReadDocument {
  readonly value: unknown;
  readonly lineOf: (path: FieldPath) => number;
}

interface Findings {
  readonly faults: Trap[];
  readonly doubts: Trap[];
  readonly blocks: TextRange[];
}

const largeCharacters = 65_536;
/** The parser searches the whole document for each alias. */
const maxAliases = 2_000;

/** Counts the lines of the file, not those of the document. The end of the text is in its last line. */
function countLines(text: string, linesBefore: number): LineCounter {
  const lines = new LineCounter();
  const { linePos } = lines;
  lines.linePos = (offset) => {
    const { line, col } = linePos(Math.min(offset, text.length - 1));
    return { line: line + linesBefore, col };
  };
  return lines;
}

/** @throws YamlFaultsError */
export function readDocument(part: ManifestDocument, options: ReadOptions): ReadDocument {
  try {
    return readLargeJson(part) ?? read(requireSmall(part, options), options);
  } catch (error) {
    if (error instanceof YamlFaultsError) throw error;
    const reason = error instanceof RangeError ? 'it is nested too deeply' : messageOf(error);
    throw refuseText(options.name, `this cannot be read: ${reason}`, part.linesBefore + 1);
  }
}

/** Its messages name only the first line, because the parser of YAML needs 100 times the memory. */
function readLargeJson({ text, linesBefore }: ManifestDocument): ReadDocument | null {
  if (text.length < largeCharacters || !isJson(text)) return null;
  const line = linesBefore + text.slice(0, text.search(/\S/)).split('\n').length;
  return { value: JSON.parse(text), lineOf: () => line };
}

function requireSmall(
  part: ManifestDocument,
  { name, maxTokens = 2_000_000 }: ReadOptions,
): ManifestDocument {
  if (part.text.length < maxAliases) return part;
  const refuse = (excess: string) =>
    refuseText(
      name,
      `the document that begins here has ${excess}: split it with "---", or write it as JSON`,
      part.linesBefore + 1,
    );
  let [tokens, aliases] = [0, 0];
  for (const token of new Lexer().lex(part.text)) {
    if (++tokens > maxTokens) throw refuse(`more than ${maxTokens.toLocaleString('en')} words and marks`);
    if (/^\*\S+$/.test(token) && ++aliases > maxAliases)
      throw refuse(`more than ${maxAliases.toLocaleString('en')} aliases`);
  }
  return part;
}

function read(
  { text, linesBefore }: ManifestDocument,
  { name: file, isRendered = false, warn }: ReadOptions,
): ReadDocument {
  const first = parse(text, linesBefore);
  const repaired = first.errors.length === 0 ? first : parse(indentFlowValues(text), linesBefore);
  const { document, lines, errors } = repaired.errors.length === 0 ? repaired : first;
  const { faults, doubts, blocks } = interpret(document, isRendered);
  const trap = errors.length > 0 || !isMap(document.contents) ? findStructureTrap(text, blocks) : null;
  if (trap !== null) throw refuseTraps(file, [trap], first.lines);
  if (errors.length > 0) throw refuseSyntax(file, errors, lines);
  if (faults.length > 0) throw refuseTraps(file, faults, lines);
  for (const doubt of doubts) warn?.(refuseTraps(file, [doubt], lines).message);
  const value: unknown = document.toJS({ maxAliasCount: 1000 });
  // This throws if a value contains itself.
  JSON.stringify(value);
  const source = { file, document, lines, schema: z.unknown() };
  const start = lines.linePos(document.contents?.range[0] ?? 0).line;
  return { value, lineOf: (path) => Math.max(start, lineOf(path, source)) };
}

function parse(text: string, linesBefore: number) {
  const lines = countLines(text, linesBefore);
  const document = parseDocument(text, {
    lineCounter: lines,
    merge: true,
    uniqueKeys: false,
    prettyErrors: false,
    logLevel: 'error',
  });
  // The parser takes a value that begins with "!" for a tag, and drops it.
  const tags = document.warnings.filter(({ code }) => code === 'TAG_RESOLVE_FAILED');
  return { document, lines, errors: [...document.errors, ...tags] };
}

/** Changes the document's values to those of kubectl. */
function interpret(document: Document, isRendered: boolean): Findings {
  const found: Findings = { faults: [], doubts: [], blocks: [] };
  const anchors = new Set<string>();
  const note = (list: Trap[], trap: Trap | null): void => void (trap !== null && list.push(trap));
  visit(document, {
    Alias: (_, alias) => note(found.faults, trapInAlias(alias, anchors)),
    Pair: (_, pair) => note(found.doubts, trapInPair(pair)),
    Value: (key, node, path) => {
      if (node.anchor !== undefined) anchors.add(node.anchor);
      if (isMap(node)) for (const trap of repeatedKeys(node)) note(found.doubts, trap);
      if (!isScalar(node)) return;
      note(found.doubts, trapIn(node));
      if (isBlock(node)) found.blocks.push({ from: node.range?.[0] ?? 0, to: node.range?.[1] ?? 0 });
      if (node.value instanceof Uint8Array) node.value = Buffer.from(node.value).toString();
      if (node.type !== 'PLAIN' || key === 'key' || node.tag?.endsWith(':str')) return;
      note(
        found.doubts,
        interpretNumber(node, (source) => !isRendered && meansText(source, path)),
      );
      note(isRendered ? [] : found.faults, interpretWord(node));
    },
  });
  return found;
}

function* repeatedKeys({ items }: YAMLMap): Generator<Trap> {
  const seen = new Set<unknown>();
  for (const { key } of items) {
    if (!isScalar(key)) continue;
    if (seen.has(key.value))
      yield {
        offset: key.range?.[0] ?? 0,
        message: `the key ${JSON.stringify(key.value)} is repeated, and its last value counts: delete one`,
      };
    seen.add(key.value);
  }
}

const textFields =
  /(^| )((data|stringData|labels|annotations|matchLabels|selector|nodeSelector|parameters|volumeAttributes) \S+|args|command|values?|key|path|subPath|name|tag|version)$/;

/**
 * Manifests use `1_000`, `2024_01` and `0b11` as text too, and the API refuses a number in a field for
 * text. This reader has no schemas, so only digits in groups of three are a number, and only outside of the
 * usual fields for text.
 */
function meansText(source: string, path: readonly unknown[]): boolean {
  const keys = path.filter(isPair).map(({ key }) => String(key));
  return !/^[-+]?[1-9]\d{0,2}(_\d{3})+(\.\d+)?$/.test(source) || textFields.test(keys.join(' '));
}

function interpretNumber(scalar: Scalar, isText: (source: string) => boolean): Trap | null {
  const { source = '', range } = scalar;
  if (!/^[-+]?\d/.test(source)) return null;
  // File modes are written as octal numbers, such as 0644.
  const digits = source.replace(/^[-+]|_/g, '').replace(/^0(?=[0-7]+$)/, '0o');
  const value = Number(digits) * (source.startsWith('-') ? -1 : 1);
  if (!Number.isFinite(value)) return null;
  const wasText = typeof scalar.value === 'string';
  const staysText = wasText && isText(source);
  if (!staysText) scalar.value = value;
  const message = staysText
    ? 'kubectl would read this text as a number: put it in quotes, or write plain digits'
    : 'this is read as a number, as by kubectl: write plain digits, or put text in quotes';
  return wasText ? { offset: range?.[0] ?? 0, message } : null;
}

/** kubectl reads these words as true or false, but other programs read them as text. */
function interpretWord(scalar: Scalar): Trap | null {
  const { source = '', range } = scalar;
  if (!/^([yYnN]|[yY]es|YES|[nN]o|NO|[oO]n|ON|[oO]ff|OFF)$/.test(source)) return null;
  scalar.value = /^(y|yes|on)$/i.test(source);
  return {
    offset: range?.[0] ?? 0,
    message: `${source} can mean a text or ${scalar.value}: write "${source}" in quotes, or true or false`,
  };
}
