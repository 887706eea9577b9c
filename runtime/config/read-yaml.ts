/** Reads one YAML document that a person has written: a configuration, a recipe, or a manifest. Pure. */
import { isMap, isScalar, type Scalar, visit } from 'yaml';
import { messageOf } from '../base/message-of.ts';
import { parseYaml, repeatedKeys, type YamlOptions } from '../base/yaml/parse-yaml.ts';
import { decodeYaml } from './decode-yaml.ts';
import { refuseText, refuseTraps, YamlFaultsError, type YamlSource } from './yaml-faults.ts';
import {
  describeSyntaxError,
  findStructureTrap,
  isBlock,
  type TextRange,
  type Trap,
  trapIn,
  trapInAlias,
  trapInPair,
} from './yaml-traps.ts';

export interface Dialect extends YamlOptions {
  /** The number of lines before the document in its file. */
  readonly linesBefore?: number;
  readonly maxAliasCount?: number;
  /** Takes a sentence about each doubt, such as a repeated key. Without this function, doubts are faults. */
  readonly warn?: (text: string) => void;
  /** May change a scalar's value. `path` has the nodes and pairs above the scalar. */
  readonly interpret?: (scalar: Scalar, isKey: boolean, path: readonly unknown[], found: Findings) => void;
}

interface Findings {
  readonly faults: Trap[];
  readonly doubts: Trap[];
}

export interface ReadYaml extends YamlSource {
  readonly value: unknown;
  /** Throws if a hidden character breaks the text's structure. Call it before reporting another fault. */
  readonly requireStructure: () => void;
}

/** Decodes a file. Throws `YamlFaultsError` for unsupported encodings. */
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
 * @param file the file's name in messages
 * @throws YamlFaultsError
 */
export function readYaml(text: string, file: string, dialect: Dialect = {}): ReadYaml {
  try {
    return read(text, file, dialect);
  } catch (error) {
    if (error instanceof YamlFaultsError) throw error;
    const reason = error instanceof RangeError ? 'it is nested too deeply' : messageOf(error);
    throw refuseText(file, `this cannot be read: ${reason}`, (dialect.linesBefore ?? 0) + 1);
  }
}

function read(text: string, file: string, dialect: Dialect): ReadYaml {
  const { linesBefore = 0, maxAliasCount = 100, warn } = dialect;
  const { documents, lines, error } = parseYaml(text, { ...dialect, refusesTags: true });
  const document = documents[0]!;
  // The end of the text is in its last line.
  const end = text.endsWith('\n') ? lines.lineStarts.at(-1)! - 1 : Infinity;
  const lineAt = (offset: number): number => linesBefore + lines.linePos(Math.min(offset, end)).line;
  const source = { file, document, lineAt };
  const { faults, doubts, blocks } = inspect(source, dialect);
  const requireStructure = (): void => {
    const trap = findStructureTrap(text, blocks);
    if (trap !== null) throw refuseTraps(source, [trap]);
  };
  if (error !== undefined || !isMap(document.contents)) requireStructure();
  if (error !== undefined)
    throw refuseText(file, `this is not YAML: ${describeSyntaxError(error)}`, lineAt(error.offset));
  const refused = warn ? faults : [...faults, ...doubts];
  if (refused.length > 0) throw refuseTraps(source, refused);
  for (const doubt of doubts) warn?.(refuseTraps(source, [doubt]).message);
  const value: unknown = document.toJS({ maxAliasCount });
  // This throws if a value contains itself. Merging and checking such a value would never end.
  JSON.stringify(value);
  return { ...source, value, requireStructure };
}

function inspect({ document }: YamlSource, { warn, interpret }: Dialect): Findings & { blocks: TextRange[] } {
  const found = { faults: [] as Trap[], doubts: [] as Trap[], blocks: [] as TextRange[] };
  const anchors = new Set<string>();
  const note = (list: Trap[], trap: Trap | null): void => void (trap !== null && list.push(trap));
  visit(document, {
    Alias: (_, alias) => note(found.faults, trapInAlias(alias, anchors)),
    Pair: (_, pair) => note(found.doubts, trapInPair(pair)),
    Value: (key, node, path) => {
      if (node.anchor !== undefined) anchors.add(node.anchor);
      for (const { range, value } of isMap(node) ? repeatedKeys(node) : []) {
        const message = warn ? describeRepeated(value) : 'this is not YAML: Map keys must be unique';
        found.doubts.push({ offset: range?.[0] ?? 0, message });
      }
      if (!isScalar(node)) return;
      note(found.doubts, trapIn(node));
      if (isBlock(node)) found.blocks.push({ from: node.range?.[0] ?? 0, to: node.range?.[1] ?? 0 });
      interpret?.(node, key === 'key', path, found);
    },
  });
  return found;
}

/** The parser's key for `<<` is a symbol. */
function describeRepeated(key: unknown): string {
  return typeof key === 'symbol'
    ? '<< is repeated, and programs differ in which map wins: write <<: [*a, *b], where the first wins'
    : `the key ${JSON.stringify(key)} is repeated, and its last value counts: delete one`;
}
