/** Makes one list of the objects in several files. The builder and the cluster both use it. Pure. */
import { YamlFaultsError } from '../../../config/yaml-faults.ts';
import { type Manifest, type ParsedManifest, parseManifests, splitDocuments } from './parse-manifests.ts';

export interface ManifestText {
  /** The file's name in messages. */
  readonly name: string;
  readonly text: string;
}

/** The search for faults ends after this many faulty documents. */
const maxFaults = 20;

/** Tells from a file's path in the folder whether it has manifests. False for hidden files and folders. */
export function isManifestFile(path: string): boolean {
  return /\.(ya?ml|json)$/.test(path) && !isHidden(path);
}

export function isHidden(path: string): boolean {
  return path.split('/').some((part) => part.startsWith('.'));
}

/**
 * Returns the objects of all texts, sorted.
 * @throws YamlFaultsError that lists the faults of all files
 */
export function listManifests(texts: readonly ManifestText[]): readonly Manifest[] {
  const documents = texts.flatMap(({ name, text }) =>
    splitDocuments(text).map((document) => ({ name, document })),
  );
  const parsed: (readonly ParsedManifest[])[] = [];
  const faults: string[] = [];
  for (const { name, document } of documents) {
    try {
      parsed.push(parseManifests(document, name));
    } catch (error) {
      if (!(error instanceof YamlFaultsError)) throw error;
      if (faults.push(error.message) === maxFaults) break;
    }
  }
  const found = parsed.flat();
  faults.push(...duplicatesIn(found).slice(0, maxFaults));
  if (faults.length > 0) throw new YamlFaultsError(faults, faults.length);
  return found
    .map(({ object }) => ({ object, key: sortKey(object) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ object }) => object);
}

/** Returns a `List` as JSON, with one object in each line. */
export function formatList(objects: readonly Manifest[]): string {
  const lines = objects.map((object) => JSON.stringify(object));
  return `{"apiVersion":"v1","kind":"List","items":[\n${lines.join(',\n')}\n]}\n`;
}

function duplicatesIn(found: readonly ParsedManifest[]): readonly string[] {
  const first = new Map<string, ParsedManifest>();
  return found.flatMap((one) => {
    const { kind, metadata } = one.object;
    const key = sortKey(one.object);
    const other = first.get(key);
    if (other === undefined) {
      first.set(key, one);
      return [];
    }
    return [
      `${one.file}, line ${one.line}: ${kind} ${metadata.name} is already in ${other.file}, line ${other.line}: delete one of them, or give it another name.`,
    ];
  });
}

/** Identifies an object. The API version is left out, because all versions of a group share their objects. */
function sortKey({ apiVersion, kind, metadata: { namespace = 'default', name } }: Manifest): string {
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  return JSON.stringify([group, kind, namespace, name]);
}
