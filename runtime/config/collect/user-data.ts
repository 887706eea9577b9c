/**
 * Finds the part of a machine's user data that is for Trivet: a text whose first line is the mark `#trivet`,
 * or the map `trivet:` of a text with the mark `#cloud-config`. Either form may be packed, or be one part of
 * a MIME multipart. Other user data is not an error. Messages quote only marks and MIME types, because the
 * rest may contain secrets. Pure.
 */
import { type Alias, type Document, isMap, isScalar, type Node, parseDocument, visit } from 'yaml';
import { decodeText } from '../decode-text.ts';
import { firstDamagedLine } from '../decode-yaml.ts';
import { maxConfigCharacters } from '../schema.ts';
import { describeSyntaxError, isBlock } from '../yaml-traps.ts';
import { splitMime } from './mime.ts';
import { unpack } from './packings.ts';

export type UserData =
  | { readonly kind: 'configuration'; readonly text: string }
  | {
      readonly kind: 'other';
      /** Completes "has no configuration for Trivet: it …". */
      readonly what: string;
      /** The data is certainly not for Trivet, so its owner needs no warning. */
      readonly isUnderstood: boolean;
    }
  | { readonly kind: 'broken'; readonly problem: string };

const maxAliases = 100;

/**
 * @param bytes the user data; null or empty if the machine has none.
 * @param isForTrivet the data was stored under a name that only Trivet reads, so it needs no mark.
 */
export function readUserData(bytes: Uint8Array | null, isForTrivet = false): UserData {
  return read(bytes ?? new Uint8Array(), isForTrivet ? 'trivet' : 'nothing');
}

/** The format to assume for a text without a mark. */
type Assumed = 'nothing' | 'trivet' | 'cloud-config';

function read(bytes: Uint8Array, assumed: Assumed): UserData {
  if (bytes.length === 0) return { kind: 'other', what: 'is empty', isUnderstood: true };
  const unpacked = unpack(bytes);
  if (unpacked.kind === 'broken') return unpacked;
  if (unpacked.kind === 'foreign') return { kind: 'other', what: unpacked.what, isUnderstood: false };
  const decoded = decodeText(unpacked.bytes);
  if (decoded.kind === 'text') return readMime(decoded.text) ?? readText(decoded.text, assumed);
  const { lossy } = decoded;
  const found = lossy === undefined ? null : (readMime(lossy) ?? readText(lossy, assumed));
  if (found?.kind === 'configuration') {
    const line = firstDamagedLine(found.text);
    return line === null ? found : { kind: 'broken', problem: `line ${line}: ${decoded.problem}` };
  }
  const fault = `line ${decoded.line}: ${decoded.problem}`;
  const isOurs =
    assumed === 'trivet' ||
    /^[ \t]*#[ \t]*trivet\b|^trivet[ \t]*:/im.test(Buffer.from(unpacked.bytes).toString('latin1'));
  return isOurs
    ? { kind: 'broken', problem: fault }
    : { kind: 'other', what: `is not text that can be read (${fault})`, isUnderstood: false };
}

/**
 * Finds the part for Trivet in a text in MIME format. Null if the text has another format. Only one part may
 * be for Trivet.
 */
function readMime(text: string): UserData | null {
  const parts = splitMime(text);
  if (parts === null) return null;
  const contents = parts.map(({ type, bytes, linesBefore }) => {
    // A part of the type text/cloud-config needs no mark in its first line.
    const content = read(bytes, type === 'text/cloud-config' ? 'cloud-config' : 'nothing');
    // Add one empty line for each line before the part, so that messages give line numbers of the whole text.
    return content.kind === 'configuration'
      ? { ...content, text: '\n'.repeat(linesBefore) + content.text }
      : content;
  });
  const broken = contents.find(({ kind }) => kind === 'broken');
  if (broken !== undefined) return broken;
  const [ours, another] = contents.filter(({ kind }) => kind === 'configuration');
  if (another !== undefined)
    return { kind: 'broken', problem: 'several of its MIME parts are for Trivet: put them into one' };
  const types = [...new Set(parts.map(({ type }) => type.replaceAll(/[^a-z0-9./+-]/g, '?').slice(0, 40)))];
  return (
    ours ?? {
      kind: 'other',
      what: `is MIME with ${parts.length} parts (${types.slice(0, 5).join(', ') || 'none'}), none with "#trivet" or a map "trivet:"`,
      isUnderstood:
        contents.length > 0 && contents.every((part) => part.kind === 'other' && part.isUnderstood),
    }
  );
}

/**
 * The mark can have upper-case or lower-case letters. It can follow empty lines, the line `---`, and a line
 * that begins with `## template: jinja`.
 */
function readText(text: string, assumed: Assumed): UserData {
  const [first = '', second = ''] = text
    .split('\n', 20)
    .map((line) => line.trim())
    .filter((line) => line !== '' && line !== '---');
  const isTemplate = /^##\s*template:\s*jinja/i.test(first);
  const mark = (isTemplate ? second : first).toLowerCase().replace(/^#\s*/, '#');
  if (mark === '#cloud-config') return readCloudConfig(text, isTemplate);
  if (mark === '#trivet' || assumed === 'trivet') return { kind: 'configuration', text };
  if (assumed === 'cloud-config') return readCloudConfig(text, isTemplate);
  return { kind: 'other', what: describeStart(first, text), isUnderstood: false };
}

/**
 * Returns the map `trivet:`. The text before the map is replaced by spaces, so that messages give the line
 * numbers of the user data.
 */
function readCloudConfig(text: string, isTemplate: boolean): UserData {
  const without = {
    kind: 'other',
    what: 'is a #cloud-config without a map "trivet:"',
    isUnderstood: true,
  } as const;
  try {
    const document = parseDocument(text, {
      prettyErrors: false,
      logLevel: 'silent',
      uniqueKeys: false,
      merge: true,
    });
    const [error] = document.errors;
    if (error !== undefined)
      return /^trivet\s*:/m.test(text) ? brokenYaml(describeSyntaxError(error)) : without;
    const value = isMap(document.contents) ? document.contents.get('trivet', true) : undefined;
    if (value === undefined || (isScalar(value) && value.value === null)) return without;
    const [start] = value.range ?? [0];
    const ours = withoutAliases(document, value, text);
    if (isTemplate && /\{[{%]/.test(ours))
      return {
        kind: 'broken',
        problem: 'it is a template, and the map "trivet:" has placeholders that were not filled in',
      };
    const before = text.slice(0, start).replace(/[^\n]/g, ' ');
    // The content of a block text (`trivet: |`) begins in the next line.
    const isText = isScalar(value) && isBlock(value);
    return { kind: 'configuration', text: isText ? `${before}\n${String(value.value)}` : before + ours };
  } catch {
    return brokenYaml('it is nested too deeply or refers to itself, or its aliases expand too much');
  }
}

function brokenYaml(reason: string): UserData {
  return { kind: 'broken', problem: `it is a #cloud-config, but not YAML: ${reason}` };
}

function describeStart(line: string, text: string): string {
  // Quote only the first word, which may be a wrong mark. The rest of a comment may contain a secret.
  const mark = /^#[!#]?\s?[\w./:-]{1,40}/.exec(line)?.[0];
  if (/^#\W*trivet/i.test(line)) return `begins with "${mark ?? '#'}", but the first line must be "#trivet"`;
  if (!line.startsWith('#!') && /^(trivet|cluster|node|discovery|operators)\s*:/m.test(text))
    return 'has no mark: write "#trivet" into its first line';
  const start = mark === undefined ? 'does not begin' : `begins with "${mark}", not`;
  return `${start} with "#trivet" or "#cloud-config"`;
}

/**
 * Returns the text of `part`, with each alias replaced by its value on one line, so that line numbers stay.
 * A part with merge keys (`<<`) becomes one line as a whole.
 * @throws Error if the aliases are circular, too many, or expand to too much
 */
function withoutAliases(document: Document, part: Node, text: string): string {
  const aliases: Alias[] = [];
  let hasMerges = false;
  visit(part, {
    Alias: (_, alias) => void aliases.push(alias),
    Pair: (_, { key }) => {
      hasMerges ||= isScalar(key) && key.source === '<<';
    },
  });
  if (aliases.length > maxAliases) throw new RangeError('too many aliases');
  // An alias without an anchor stays, so that the reader of the configuration explains it with its line.
  const known = aliases.filter((alias) => alias.resolve(document) !== undefined);
  let [result, from] = ['', part.range?.[0] ?? 0];
  for (const node of hasMerges && known.length === aliases.length ? [part] : known) {
    const [start = 0, end = 0] = node.range ?? [];
    result += text.slice(from, start) + JSON.stringify(node.toJS(document));
    from = end;
    if (result.length > maxConfigCharacters) throw new RangeError('the aliases expand to too much');
  }
  return result + text.slice(from, part.range?.[1]);
}
