/**
 * Parses Kubernetes manifests: YAML with any number of documents, or JSON. Values are interpreted as kubectl
 * interprets them. Pure.
 */
import { isPair, LineCounter, parseDocument, type Scalar, visit } from 'yaml';
import * as z from 'zod';
import { hasOnlyComments, parseCheckedYaml } from '../../../config/checked-yaml.ts';
import { refuseText, refuseTraps, YamlFaultsError } from '../../../config/yaml-faults.ts';

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

export interface ParsedManifest {
  readonly object: Manifest;
  readonly file: string;
  readonly line: number;
}

const noMap = 'a manifest is a map of fields, such as "kind: ConfigMap"';

export interface ManifestDocument {
  readonly text: string;
  /** The number of lines before the document in its file. */
  readonly linesBefore: number;
}

/** Splits a text at the lines that begin with `---`. Empty documents are left out. */
export function splitDocuments(text: string): readonly ManifestDocument[] {
  const parts = [{ lines: [] as string[], linesBefore: 0 }];
  for (const [index, line] of text.split('\n').entries()) {
    const isBeginning = /^---(\s|$)/.test(line);
    if (isBeginning) parts.push({ lines: [], linesBefore: index });
    parts.at(-1)?.lines.push(isBeginning ? line.replace('---', '   ') : line);
  }
  return parts
    .map(({ lines, linesBefore }) => ({ text: lines.join('\n'), linesBefore }))
    .filter((part) => !hasOnlyComments(part.text));
}

/**
 * Returns the object in a document, or the items of a `List`.
 * @param file the file's name for error messages
 * @throws YamlFaultsError
 */
export function parseManifests(
  { text, linesBefore }: ManifestDocument,
  file: string,
): readonly ParsedManifest[] {
  try {
    return parseText(text, file).map((one) => ({ ...one, line: one.line + linesBefore }));
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    // Parse the document again with empty lines in front, so that the error has the file's line numbers.
    // Adding these lines to every document would take minutes in a long file.
    return parseText('\n'.repeat(linesBefore) + text, file);
  }
}

function parseText(document: string, file: string): readonly ParsedManifest[] {
  const { lineOf, own } = parseCheckedYaml(document, file, z.looseObject({}), noMap);
  const value = plainValueOf(document, file);
  const [first = ''] = Object.keys(own);
  if (!isList(value)) return [requireManifest(value, file, lineOf([first]))];
  return value.items.map((item, index) => requireManifest(item, file, lineOf(['items', index])));
}

/** @throws YamlFaultsError */
function requireManifest(value: unknown, file: string, line: number): ParsedManifest {
  const object = value as Manifest | null;
  const needed = {
    apiVersion: object?.apiVersion,
    kind: object?.kind,
    'metadata.name': object?.metadata?.name,
  };
  const missing = Object.entries(needed).filter(([, text]) => typeof text !== 'string' || text === '');
  if (object === null || missing.length > 0) {
    const names = missing.map(([name]) => name).join(', ');
    throw refuseText(
      file,
      `the object that begins here lacks ${names}: every Kubernetes object needs these fields, each with a string value.`,
      line,
    );
  }
  return { object: withoutServerFields(object), file, line };
}

interface ManifestList {
  readonly items: readonly unknown[];
}

/** Whether this is a `List`, which `kubectl get -o yaml` writes. */
function isList(value: unknown): value is ManifestList {
  const { apiVersion, kind, items } = (value ?? {}) as Partial<Manifest & ManifestList>;
  return apiVersion === 'v1' && kind === 'List' && Array.isArray(items);
}

const octal = /^0[0-7]+$/;
/** kubectl reads these words as true or false, but other programs read them as text. */
const ambiguous = /^(y|yes|n|no|on|off)$/i;

/** @throws YamlFaultsError for words whose meaning is not clear */
function plainValueOf(text: string, file: string): unknown {
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    merge: true,
    uniqueKeys: false,
    logLevel: 'error',
  });
  const unclear: Scalar[] = [];
  visit(document, {
    Scalar: (key, scalar, path) => {
      if (scalar.type !== 'PLAIN' || (key === 'key' && isPair(path.at(-1)))) return;
      const { source = '' } = scalar;
      // In YAML 1.1, which kubectl reads, 0644 is an octal number. File modes are written in this way.
      if (typeof scalar.value === 'number' && octal.test(source)) scalar.value = Number.parseInt(source, 8);
      if (ambiguous.test(source)) unclear.push(scalar);
    },
  });
  const traps = unclear.map(({ source = '', range }) => ({
    offset: range?.[0] ?? 0,
    message: `${source} can mean a text or ${/^(y|yes|on)$/i.test(source) ? 'true' : 'false'}: write "${source}" in quotes, or true or false`,
  }));
  if (traps.length > 0) throw refuseTraps(file, traps, lines);
  return document.toJS({ maxAliasCount: 1000 });
}

/** Fields that the server sets. They are in the output of `kubectl get -o yaml`. */
const serverFields = [
  'creationTimestamp',
  'generation',
  'managedFields',
  'resourceVersion',
  'selfLink',
  'uid',
];

function withoutServerFields(object: Manifest): Manifest {
  const metadata = Object.entries(object.metadata).filter(([name]) => !serverFields.includes(name));
  return { ...object, metadata: Object.fromEntries(metadata) as unknown as Manifest['metadata'] };
}
