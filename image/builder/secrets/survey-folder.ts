/** Lists what a folder of the user has besides the application, before the folder is shipped. */
import { type Dirent, readdirSync } from 'node:fs';
import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';
import { findKeyTexts } from './patterns.ts';
import { isDependencyFolder, type PrivateKind, privateKindOf, readText } from './private-files.ts';

/** Absolute paths. `key`: any other file with a private key. */
export type Survey = Readonly<Record<PrivateKind | 'key' | 'link', readonly string[]>>;

/** @param visits gets a path relative to the folder, and says whether it is shipped at all */
export function surveyFolder(folder: string, visits: (name: string) => boolean = () => true): Survey {
  const found = { trivet: [], login: [], link: [] } as Record<PrivateKind | 'link', string[]>;
  const others: string[] = [];
  let key: string[] | undefined;
  const search = (above: string): void => {
    for (const entry of entriesOf(path.join(folder, above))) {
      const [name, file] = [above + entry.name, path.join(folder, above, entry.name)];
      if (!visits(name)) continue;
      const kind = entry.isSymbolicLink() ? 'link' : privateKindOf(file);
      if (kind !== null) found[kind].push(file);
      else if (!entry.isDirectory()) others.push(file);
      else if (!isDependencyFolder(entry.name)) search(`${name}/`);
    }
  };
  if (!isDependencyFolder(path.basename(folder))) search('');
  return {
    ...found,
    // Only this list needs the content of all files.
    get key() {
      key ??= others.filter((file) => keysIn(file).length > 0);
      return key;
    },
  };
}

export function keysIn(file: string): readonly string[] {
  return findKeyTexts(readText(file) ?? '');
}

/** The code that ships a folder reports why it cannot be read. */
export function entriesOf(folder: string): readonly Dirent[] {
  const entries = orNull(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
}
