/** Reads the manifests of a recipe, and makes one text of them, which the image contains. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { YamlFaultsError } from '../../runtime/config/yaml-faults.ts';
import { BuildError } from '../build-error.ts';
import type { RecipeManifests } from './manifests-schema.ts';
import { type Manifest, type ParsedManifest, parseManifests, splitDocuments } from './parse-manifests.ts';
import { readInput } from './read-input.ts';

const ending = /\.(ya?ml|json)$/;
const from = ' (it is relative to the recipe)';

/**
 * Returns a `List` of all objects as JSON, sorted, with one object in each line. Returns null if there are no
 * objects.
 * @param directory the recipe's folder
 * @throws BuildError that lists the faults of all files
 */
export async function readManifests(items: RecipeManifests, directory: string): Promise<string | null> {
  const texts = (await Promise.all(items.map((item) => textsOf(item, directory)))).flat();
  const documents = texts.flatMap(({ name, text }) =>
    splitDocuments(text).map((document) => ({ name, document })),
  );
  const found: ParsedManifest[] = [];
  const faults: string[] = [];
  for (const { name, document } of documents) {
    try {
      found.push(...parseManifests(document, name));
    } catch (error) {
      if (!(error instanceof YamlFaultsError)) throw error;
      faults.push(error.message);
    }
  }
  faults.push(...duplicatesIn(found));
  if (faults.length > 0) throw new BuildError('recipe', faults.join('\n'));
  return found.length === 0 ? null : formatList(found.map(({ object }) => object));
}

interface ManifestText {
  readonly name: string;
  readonly text: string;
}

async function textsOf(item: RecipeManifests[number], directory: string): Promise<readonly ManifestText[]> {
  if (typeof item === 'object') return [{ name: 'manifests', text: item.content }];
  const place = path.resolve(directory, item);
  const isFolder = (await stat(place).catch(() => null))?.isDirectory() === true;
  const files = isFolder ? await filesIn(place) : [place];
  if (files.length === 0)
    throw new BuildError(
      'recipe',
      `manifests: the folder ${place} has no files that end in .yaml, .yml or .json: add one, or take the folder out of the recipe.`,
    );
  const options = { what: 'manifests:', code: 'recipe', from } as const;
  return Promise.all(files.map(async (name) => ({ name, text: await readInput(name, options) })));
}

/** Returns the manifests in a folder and in the folders below it, sorted. Hidden files are left out. */
async function filesIn(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder, { recursive: true });
  const isHidden = (name: string): boolean => name.split(path.sep).some((part) => part.startsWith('.'));
  return names
    .filter((name) => ending.test(name) && !isHidden(name))
    .sort()
    .map((name) => path.join(folder, name));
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

function formatList(objects: readonly Manifest[]): string {
  const keys = new Map(objects.map((object) => [object, sortKey(object)]));
  const sorted = objects.toSorted((a, b) => ((keys.get(a) ?? '') < (keys.get(b) ?? '') ? -1 : 1));
  const lines = sorted.map((object) => JSON.stringify(object));
  return `{"apiVersion":"v1","kind":"List","items":[\n${lines.join(',\n')}\n]}\n`;
}

/** Identifies an object. Versions of the same group give the same objects, so the version is left out. */
function sortKey({ apiVersion, kind, metadata: { namespace = 'default', name } }: Manifest): string {
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  return JSON.stringify([group, kind, namespace, name]);
}
