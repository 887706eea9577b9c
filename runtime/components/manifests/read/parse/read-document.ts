/** Reads one YAML document with the values that kubectl, which follows YAML 1.1, finds in it. Pure. */
import { isPair, type Scalar } from 'yaml';
import { readYaml } from '../../../../config/read-yaml.ts';
import { type FieldPath, lineOf, refuseText } from '../../../../config/yaml-faults.ts';
import type { Trap } from '../../../../config/yaml-traps.ts';
import { isJson, type ManifestDocument } from './split-documents.ts';

export interface ReadOptions {
  /** The file's name in messages. */
  readonly name: string;
  /**
   * Whether a program has written the text. Then `yes` and `no` are booleans, because nobody can edit them.
   */
  readonly isRendered?: boolean;
  /** The limit of words, marks and gaps. Default: what a workstation can hold. */
  readonly maxTokens?: number | undefined;
  /** Takes a sentence about something that kubectl accepts, but that may be a mistake. */
  readonly warn?: ((text: string) => void) | undefined;
}

export interface ReadDocument {
  readonly value: unknown;
  readonly lineOf: (path: FieldPath) => number;
}

const largeCharacters = 65_536;
const maxAliases = 2_000;

/** @throws YamlFaultsError */
export function readDocument(
  { text, linesBefore }: ManifestDocument,
  { name, isRendered = false, maxTokens = 2_000_000, warn = () => {} }: ReadOptions,
): ReadDocument {
  // Messages about large JSON name only its first line, because the YAML parser needs 100 times the memory.
  if (text.length >= largeCharacters && isJson(text)) {
    const line = linesBefore + text.slice(0, text.search(/\S/)).split('\n').length;
    return { value: JSON.parse(text), lineOf: () => line };
  }
  const refuse = (limit: string) => {
    const [max, unit] = limit === 'tokens' ? [maxTokens, 'words and marks'] : [maxAliases, 'aliases'];
    const message = `the document that begins here has more than ${max.toLocaleString('en')} ${unit}: split it with "---", or write it as JSON`;
    return refuseText(name, message, linesBefore + 1);
  };
  const yaml = readYaml(text, name, {
    dialect: { merge: true },
    limits: text.length < maxAliases ? undefined : { tokens: maxTokens, aliases: maxAliases, refuse },
    acceptsUnindented: true,
    maxAliasCount: 1000,
    linesBefore,
    warn,
    interpret: (scalar, isKey, path, found) => {
      if (scalar.value instanceof Uint8Array) scalar.value = Buffer.from(scalar.value).toString();
      if (scalar.type !== 'PLAIN' || isKey || scalar.tag?.endsWith(':str')) return;
      const number = interpretNumber(scalar, (source) => !isRendered && meansText(source, path));
      if (number !== null) found.doubts.push(number);
      const word = interpretWord(scalar);
      if (word !== null && !isRendered) found.faults.push(word);
    },
  });
  const start = yaml.lineAt(yaml.document.contents?.range?.[0] ?? 0);
  return { value: yaml.value, lineOf: (path) => Math.max(start, lineOf(path, yaml)) };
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
