/**
 * Parses Kubernetes manifests: YAML with any number of documents, or JSON. Values are interpreted as kubectl
 * interprets them. Pure.
 */
import { type FieldPath, refuseText } from '../../../../config/yaml-faults.ts';
import { type ReadOptions, readDocument } from './read-document.ts';
import type { ManifestDocument } from './split-documents.ts';

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

export interface ParsedManifest {
  readonly object: Manifest;
  /** Names the place of a field, or of the object, such as `web.yaml, line 7`. */
  readonly placeOf: (path?: FieldPath) => string;
}

const noMap = 'a manifest is a map of fields, such as "kind: ConfigMap"';

/**
 * Returns the object in a document, or the items of a list.
 * @throws YamlFaultsError
 */
export function parseManifests(document: ManifestDocument, options: ReadOptions): readonly ParsedManifest[] {
  const { name: file } = options;
  const { value, lineOf } = readDocument(document, options);
  if (value === null) return [];
  if (typeof value !== 'object' || Array.isArray(value)) throw refuseText(file, noMap, lineOf([]));
  const locate = locatorOf(document, options);
  return objectsIn(value, []).map(([item, path]) => ({
    object: requireManifest(item, file, lineOf(path)),
    placeOf: locate(path),
  }));
}

/** The document is read again for the first message, because all syntax trees would take too much memory. */
function locatorOf(document: ManifestDocument, options: ReadOptions) {
  let lineOf: ((path: FieldPath) => number) | undefined;
  return (start: FieldPath): ParsedManifest['placeOf'] =>
    (path = []) => {
      if (options.isRendered) return options.name;
      lineOf ??= readDocument(document, { name: options.name }).lineOf;
      return `${options.name}, line ${lineOf([...start, ...path])}`;
    };
}

/** Expands `List` and typed lists such as `RoleList`, whose items may leave out their kind. */
function objectsIn(value: unknown, path: FieldPath): readonly (readonly [unknown, FieldPath])[] {
  const { apiVersion, kind, metadata, items } = (value ?? {}) as Partial<Manifest> & { items?: unknown };
  // A custom kind may end in "List" too. Its objects have names.
  const isTyped = typeof kind === 'string' && /.List$/.test(kind) && !metadata?.name;
  const isList = isTyped || (kind === 'List' && (apiVersion === 'v1' || !metadata?.name));
  if (!isList || !(items === null || Array.isArray(items))) return [[value, path]];
  const usual = isTyped ? { apiVersion, kind: String(kind).slice(0, -'List'.length) } : {};
  return ((items ?? []) as readonly object[]).flatMap((item, index) =>
    objectsIn({ ...usual, ...item }, [...path, 'items', index]),
  );
}

/** @throws YamlFaultsError */
function requireManifest(value: unknown, file: string, line: number): Manifest {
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
  return withoutServerFields(object);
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
