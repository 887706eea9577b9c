/**
 * Parses the text of a Compose file into one tree for each document. Aliases and `<<` are expanded here,
 * within the limits, because the parser's own expansion loses the lines. Pure.
 */
import { isAlias, isMap, isScalar, type LineCounter, type ParsedNode, type Scalar, type YAMLMap } from 'yaml';
import { parseYaml, type YamlSyntaxError } from '../../../../../../runtime/base/yaml/parse-yaml.ts';
import { describeSyntaxError, findStructureTrap } from '../../../../../../runtime/config/yaml-traps.ts';
import { type Count, maxDocuments, maxNesting } from '../limits.ts';
import {
  listNode,
  mapNode,
  type Node,
  type Origin,
  originBelow,
  refuse,
  type ScalarNode,
  scalarNode,
} from '../tree.ts';

interface Source {
  readonly lines: LineCounter;
  readonly count: Count;
  /** The latest node with each anchor. */
  readonly anchors: Map<string, ParsedNode>;
  /** The target of each alias, fixed at the first visit, because a later anchor may have the same name. */
  readonly targets: Map<ParsedNode, ParsedNode>;
  readonly visited: Set<ParsedNode>;
}

const tooDeep = `this is nested more than ${maxNesting} levels deep, or an alias contains itself: flatten it`;
const standardTag = 'tag:yaml.org,2002:';

const integer = /^([-+]?)(0x[\da-f]+|0o[0-7]+|0b[01]+|0[0-7]*|[1-9]\d*)$/i;
const fraction = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;
/** Longer values are text. No 64-bit number needs this many characters. */
const maxNumberCharacters = 400;

/** Empty documents are left out. @param file the file's name in messages */
export function parseComposeFile(written: string, file: string, count: Count): Node[] {
  const text = written.replace(/\r\n?/g, '\n');
  const { documents, lines, error } = parseYaml(text, {
    dialect: { schema: 'failsafe', resolveKnownTags: false },
    acceptsUnindented: true,
    limits: {
      nesting: maxNesting,
      documents: maxDocuments,
      refuse: (limit, line) =>
        limit === 'nesting'
          ? refuse({ file, line }, tooDeep)
          : refuse({ file }, `this has more than ${maxDocuments} documents (---): join them`),
    },
  });
  if (error !== undefined) {
    const trap = findStructureTrap(text, []);
    const { line } = lines.linePos(trap?.offset ?? error.offset);
    throw refuse({ file, line }, trap?.message ?? describeWithAdvice(error));
  }
  const source: Source = { lines, count, anchors: new Map(), targets: new Map(), visited: new Set() };
  return documents
    .map(({ contents }) => convert(contents, { file, line: lineOf(contents, source) }, source, 0))
    .filter((node) => node.kind !== 'scalar' || node.value !== null);
}

/** The parser's own messages begin with a capital letter, and give no correction. */
function describeWithAdvice(error: YamlSyntaxError): string {
  const problem = describeSyntaxError(error);
  if (!/^[A-Z]/.test(problem)) return problem;
  return `${problem}: check the indentation, and put a value that contains ": " in quotes`;
}

function lineOf(node: ParsedNode | null, { lines }: Source): number {
  return lines.linePos(node?.range[0] ?? 0).line;
}

function convert(written: ParsedNode | null, origin: Origin, source: Source, depth: number): Node {
  if (depth > maxNesting) throw refuse(origin, tooDeep);
  source.count('values', 1, origin);
  if (written === null) return scalarNode(null, origin);
  const node = followAlias(written, origin, source);
  if (node.tag === '!reset') return { ...scalarNode(null, origin), tag: 'reset' };
  if (node.tag !== undefined && node.tag !== '!override' && !node.tag.startsWith(standardTag))
    throw refuse(origin, 'a value that begins with ! needs quotes; the only tags are !reset and !override');
  const converted = convertContent(node, origin, source, depth);
  return node.tag === '!override' ? { ...converted, tag: 'override' } : converted;
}

function followAlias(node: ParsedNode, origin: Origin, { anchors, targets, visited }: Source): ParsedNode {
  if (!isAlias(node)) {
    if (node.anchor !== undefined && !visited.has(node)) {
      anchors.set(node.anchor, node);
      visited.add(node);
    }
    return node;
  }
  const target = targets.get(node) ?? anchors.get(node.source);
  if (target === undefined)
    throw refuse(origin, 'this alias has no anchor (&name) above it; a text that begins with * needs quotes');
  targets.set(node, target);
  return target;
}

function convertContent(node: ParsedNode, origin: Origin, source: Source, depth: number): Node {
  if (isScalar(node)) return convertScalar(node, origin, source);
  if (isMap(node)) return convertMap(node, origin, source, depth);
  const items = (isAlias(node) ? [] : node.items).map((item, index) =>
    convert(item, originBelow(origin, index, lineOf(item, source)), source, depth + 1),
  );
  return listNode(
    items.filter(({ tag }) => tag !== 'reset'),
    origin,
  );
}

function convertScalar({ source: text, type, tag }: Scalar.Parsed, origin: Origin, { count }: Source): Node {
  count('characters', text.length, origin);
  if (tag === `${standardTag}binary`) return scalarNode(Buffer.from(text, 'base64').toString(), origin);
  const isText = tag === undefined ? type !== 'PLAIN' : !/:(int|float|bool|null)$/.test(tag);
  return isText ? scalarNode(text, origin) : readPlainScalar(text, origin);
}

function convertMap(node: YAMLMap.Parsed, origin: Origin, source: Source, depth: number): Node {
  const entries = new Map<string, Node>();
  const ownLines = new Map<string, number>();
  for (const pair of node.items) {
    const line = lineOf(pair.key, source);
    const key = followAlias(pair.key, { ...origin, line }, source);
    if (!isScalar(key))
      throw refuse({ ...origin, line }, 'a key must be text; a value that begins with { or [ needs quotes');
    const name = key.source;
    const below = originBelow(origin, name, line);
    source.count('characters', name.length, below);
    if (ownLines.has(name)) throw refuse(below, `this key is also in line ${ownLines.get(name)}: delete one`);
    ownLines.set(name, line);
    if (name !== '<<' || key.type !== 'PLAIN')
      entries.set(name, convert(pair.value, below, source, depth + 1));
    else addMerged(entries, pair.value, { ...origin, line }, source, depth + 1);
  }
  return mapNode(entries, origin);
}

/** Adds the entries of `<<`. A map's own keys win, and then those of the earlier maps of a list. */
function addMerged(
  entries: Map<string, Node>,
  written: ParsedNode | null,
  origin: Origin,
  source: Source,
  depth: number,
): void {
  const value = written && followAlias(written, origin, source);
  for (const part of value !== null && 'items' in value && !isMap(value) ? value.items : [value]) {
    const merged = convert(part, origin, source, depth);
    if (merged.kind !== 'map')
      throw refuse(origin, '<< needs a map or a list of maps, such as <<: *defaults');
    for (const [name, node] of merged.entries) if (!entries.has(name)) entries.set(name, node);
  }
}

/**
 * Gives an unquoted YAML value the type that Compose gives it. Compose mixes YAML 1.1 and 1.2: `0644` is
 * octal and `1_000` is a number, but `yes` and `22:22` are text.
 */
function readPlainScalar(written: string, origin: Origin): ScalarNode {
  if (/^(~|null|Null|NULL|)$/.test(written)) return scalarNode(null, origin);
  if (/^(true|True|TRUE)$/.test(written)) return scalarNode(true, origin);
  if (/^(false|False|FALSE)$/.test(written)) return scalarNode(false, origin);
  const converted = convertNumber(written);
  if (converted === undefined) return scalarNode(written, origin);
  return { ...scalarNode(Number(converted), origin), spelling: { written, converted } };
}

/** Returns the number as Compose prints it; undefined if the text is no number. */
function convertNumber(written: string): string | undefined {
  if (!/^[-+.\d]/.test(written) || written.length > maxNumberCharacters) return undefined;
  const compact = written.replaceAll('_', '');
  const [, sign, digits] = integer.exec(compact) ?? [];
  if (digits !== undefined) {
    const whole = BigInt(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1n : 1n);
    if (whole >= -(2n ** 63n) && whole < 2n ** 64n) return String(whole);
  }
  const value = Number(compact);
  if (!fraction.test(compact) || !Number.isFinite(value)) return undefined;
  const size = Math.abs(value);
  if (size === 0 || (size >= 1e-4 && size < 1e6)) return String(value);
  return value.toExponential().replace(/(?<=e[-+])(?=\d$)/, '0');
}
