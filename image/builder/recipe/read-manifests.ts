/** Reads the manifests of a recipe. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import {
  isManifestFile,
  type ManifestText,
  parseTexts,
} from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { YamlFaultsError } from '../../../runtime/config/yaml-faults.ts';
import { BuildError } from '../../base/build-error.ts';
import type { RecipeManifests } from './charts-schema.ts';
import { readInput } from './read-input.ts';

const from = ' (it is relative to the recipe)';

export interface ManifestsContext {
  /** The recipe's folder. */
  readonly directory: string;
  readonly warn: (text: string) => void;
  /** Reports what is an error in strict mode, and otherwise a warning. */
  readonly fault: (text: string) => void;
}

/** @throws BuildError that lists the faults of all files */
export async function readManifests(
  items: RecipeManifests,
  { directory, warn, fault }: ManifestsContext,
): Promise<readonly ParsedManifest[]> {
  const texts = (await Promise.all(items.map((item) => textsOf(item, directory)))).flat();
  try {
    const parsed = parseTexts(texts, warn);
    for (const { name } of texts.filter((_, index) => parsed[index]?.length === 0))
      fault(
        `${name} has no objects, so an update deletes those that it had: write the file again, or delete it.`,
      );
    return parsed.flat();
  } catch (error) {
    throw error instanceof YamlFaultsError ? new BuildError('recipe', error.message) : error;
  }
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
  // With slashes, the order and the hidden files are the same on Windows.
  return names
    .map((name) => name.replaceAll(path.sep, '/'))
    .filter(isManifestFile)
    .sort()
    .map((name) => path.join(folder, name));
}
