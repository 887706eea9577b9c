/** Reads the folders `all`, `labels/KEY=VALUE` and `sites/NAME` of a fleet's directory. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { isHidden, mergeManifests } from '../../runtime/components/manifests/parse/list-manifests.ts';
import type { ParsedManifest } from '../../runtime/components/manifests/parse/parse-manifests.ts';
import type { Settings } from '../../runtime/config/cluster-settings.ts';
import { BuildError } from '../build-error.ts';
import { readInput } from '../recipe/read-input.ts';
import { manifestNamesIn, readManifests } from '../recipe/read-manifests.ts';
import { readSettings } from './read-settings.ts';

export interface Folder {
  readonly settings: Settings;
  readonly manifests: readonly ParsedManifest[];
}

/** Returns the folders by their paths in the directory. @throws BuildError, YamlFaultsError */
export async function readFolders(
  directory: string,
  warn: (text: string) => void,
): Promise<ReadonlyMap<string, Folder>> {
  const foldersIn = (parent: string): readonly string[] => {
    const place = path.join(directory, parent);
    const names = (existsSync(place) ? readdirSync(place) : []).filter((name) => !isHidden(name));
    const found = names.filter((name) => statSync(path.join(place, name)).isDirectory());
    for (const name of names.filter((one) => /\.ya?ml$/.test(one)))
      warn(`${path.join(place, name)} is for no site: move it into all, labels/KEY=VALUE or sites/NAME.`);
    return found.map((name) => path.posix.join(parent, name));
  };
  const names = foldersIn('').flatMap((name) =>
    name === 'labels' || name === 'sites' ? foldersIn(name) : name,
  );
  const folders = new Map<string, Folder>();
  for (const name of names) {
    const place = path.join(directory, name);
    // Some file systems store letters with accents in another form than `fleet.json`.
    if (name === 'all' || name.includes('/')) folders.set(name.normalize(), await readFolder(place, warn));
    else warn(`${place} is not read: the folders are all, labels/KEY=VALUE and sites/NAME.`);
  }
  return folders;
}

async function readFolder(directory: string, warn: (text: string) => void): Promise<Folder> {
  const fault = (text: string): never => {
    throw new BuildError('recipe', text);
  };
  const names = await manifestNamesIn(directory);
  const own = names.find((name) => /^settings\.\w+$/.test(name));
  const manifests = await readManifests(
    names.filter((name) => name !== own),
    { directory, warn, fault },
  );
  const file = own && path.join(directory, own);
  return {
    settings: file ? readSettings(await readInput(file, { what: 'The file', code: 'recipe' }), file) : {},
    manifests: mergeManifests(manifests, fault),
  };
}
