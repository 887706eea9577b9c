/** Makes one list of the objects in several files. The builder and the cluster both use it. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { YamlFaultsError } from '../../../../config/yaml-faults.ts';
import { applyDefaults } from '../defaults/apply-defaults.ts';
import { type Manifest, type ParsedManifest, parseManifests } from './parse-manifests.ts';
import { splitDocuments } from './split-documents.ts';

export interface ManifestText {
  /** The file's name in messages. */
  readonly name: string;
  readonly text: string;
  /** See `ReadOptions`. */
  readonly maxTokens?: number;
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
 * Returns the objects of a source, sorted and with their defaults.
 * @throws YamlFaultsError that lists the faults of all files
 */
export function listManifests(texts: readonly ManifestText[]): readonly Manifest[] {
  const conflicts: string[] = [];
  const fault = (text: string): void => void conflicts.push(text);
  const merged = applyDefaults(mergeManifests(parseTexts(texts).flat(), fault), { fault, warn: () => {} });
  // A cluster's source has nobody to warn, so two different forms of one object are refused.
  if (conflicts.length > 0) throw new YamlFaultsError(conflicts.slice(0, maxFaults), conflicts.length);
  return merged.map(({ object }) => object);
}

/**
 * Returns the objects of each text.
 * @throws YamlFaultsError that lists the faults of all files
 */
export function parseTexts(
  texts: readonly ManifestText[],
  warn?: (text: string) => void,
): readonly (readonly ParsedManifest[])[] {
  const faults: string[] = [];
  const parsed = texts.map(({ name, text, maxTokens }) =>
    splitDocuments(text).flatMap((document) => {
      const tool = /(^|\/)Chart\.yaml$/.test(name)
        ? 'helm'
        : /(^|\/)kustomization\.ya?ml$/.test(name)
          ? 'kustomize'
          : null;
      try {
        return faults.length < maxFaults || tool !== null
          ? parseManifests(document, { name, warn, maxTokens })
          : [];
      } catch (error) {
        if (!(error instanceof YamlFaultsError)) throw error;
        // The faults of templates and patches follow from this one.
        if (tool !== null) throw new YamlFaultsError([`${name}: ${notRendered[tool]}`], 1);
        faults.push(adviseCompose(name, text) ?? error.message);
        return [];
      }
    }),
  );
  if (faults.length > 0) throw new YamlFaultsError(faults, faults.length);
  return parsed;
}

/** Looks at the text, because a Compose file may have values that manifests refuse, such as `restart: no`. */
function adviseCompose(name: string, text: string): string | null {
  const at = text.search(/^\uFEFF?services:/m);
  if (at < 0 || /^(kind|apiVersion):/m.test(text)) return null;
  const line = text.slice(0, at).split('\n').length;
  return `${name}, line ${line}: this is a Compose file, not a manifest: name it under "compose" in the recipe, and keep it out of the folders of "manifests".`;
}

export const notRendered = {
  helm: 'a Helm chart among manifests is not rendered: name its folder under "charts" in the recipe, or use the output of "helm template".',
  kustomize:
    'a kustomization among manifests is not rendered: name its folder under "kustomize" in the recipe, or use the output of "kubectl kustomize".',
};

/** Sorts the objects. Of a repeated object, the last one counts, as with `kubectl apply`. */
export function mergeManifests(
  found: readonly ParsedManifest[],
  onConflict: (text: string) => void,
): readonly ParsedManifest[] {
  const last = new Map<string, ParsedManifest>();
  for (const one of found) {
    const key = sortKey(one.object);
    const other = last.get(key);
    if (other !== undefined && !isDeepStrictEqual(other.object, one.object))
      onConflict(
        `${one.placeOf()}: ${one.object.kind} ${one.object.metadata.name} is already in ${other.placeOf()}, with other content, which this one replaces: delete one of them, or give it another name.`,
      );
    last.set(key, one);
  }
  return [...last].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
}

/** Returns a `List` as JSON, with one object in each line. */
export function formatList(objects: readonly Manifest[]): string {
  const lines = objects.map((object) => JSON.stringify(object));
  return `{"apiVersion":"v1","kind":"List","items":[\n${lines.join(',\n')}\n]}\n`;
}

/** Identifies an object. The API version is left out, because all versions of a group share their objects. */
export function sortKey({ apiVersion, kind, metadata: { namespace = 'default', name } }: Manifest): string {
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  return JSON.stringify([group, kind, namespace, name]);
}
