/** Reads the files and folders that a Compose project mounts. */
import { lstatSync, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs';
import path from 'node:path';
import { isSecretRecipe, isTrivetFolder } from '../../containers/node/project-files.ts';
import type { LocalFile } from './convert/shipped.ts';
import { isInside, type LocalKind } from './convert/sources.ts';

/** A ConfigMap has a key and an item for each file. */
const maxFiles = 200;
const maxDepth = 32;

export function kindOf(localPath: string): LocalKind {
  const stats = statOf(localPath);
  if (!stats?.isDirectory()) return stats?.isFile() ? 'file' : 'missing';
  try {
    return readdirSync(localPath).some((name) => !/^\.(git)?keep$|^\.gitignore$/.test(name))
      ? 'folder'
      : 'empty';
  } catch {
    // A database's folder often belongs to the user of its container.
    return 'folder';
  }
}

function statOf(localPath: string): Stats | undefined {
  try {
    return statSync(localPath);
  } catch {
    return undefined;
  }
}

/**
 * Returns the paths in a folder that must not leave this computer: signing keys, recipes, files of variables,
 * links to the outside, and those in `named`.
 */
export function findPrivate(folder: string, named: ReadonlySet<string>): readonly string[] {
  const top = realpathSync(folder);
  if (!statSync(top).isDirectory()) return isSecretRecipe(top) ? [folder] : [];
  if (isTrivetFolder(top)) return [folder];
  const isOwn = (one: string) =>
    named.has(one) || (/\.env$|^\.env\./.test(path.basename(one)) && kindOf(one) === 'file');
  const search = (place: string): readonly string[] =>
    readdirSync(place, { withFileTypes: true }).flatMap((entry) => {
      const inner = path.join(place, entry.name);
      if (entry.isSymbolicLink()) {
        const target = statOf(inner) && realpathSync(inner);
        return target === undefined || isInside(target, top) ? [] : [inner];
      }
      if (isOwn(inner) || isSecretRecipe(inner) || isTrivetFolder(inner)) return [inner];
      return entry.isDirectory() && entry.name !== '.git' ? search(inner) : [];
    });
  return search(folder);
}

/**
 * Returns null if the content has more than `maxBytes`, too many files, or a link, which only an image keeps.
 * @param excluded absolute paths below the folder that are left out
 */
export function readSmall(
  localPath: string,
  excluded: ReadonlySet<string>,
  maxBytes: number,
): readonly LocalFile[] | null {
  const files: LocalFile[] = [];
  let leftBytes = maxBytes;
  const read = (steps: readonly string[]): boolean => {
    const place = path.join(localPath, ...steps);
    const stats = (steps.length === 0 ? statSync : lstatSync)(place);
    if (files.length >= maxFiles || steps.length > maxDepth || stats.isSymbolicLink()) return false;
    if (stats.isDirectory()) {
      const names = readdirSync(place).filter(
        (name) => name !== '.git' && !excluded.has(path.join(place, name)),
      );
      // A ConfigMap cannot have an empty folder.
      if (names.length === 0)
        files.push({
          path: [...steps, '.keep'].join('/'),
          bytes: Buffer.alloc(0),
          isExecutable: false,
          isPrivate: false,
        });
      return names.sort().every((name) => read([...steps, name]));
    }
    if (!stats.isFile()) return true;
    leftBytes -= stats.size;
    if (leftBytes < 0) return false;
    const [isExecutable, isPrivate] = [(stats.mode & 0o100) !== 0, (stats.mode & 0o044) === 0];
    files.push({ path: steps.join('/'), bytes: readFileSync(place), isExecutable, isPrivate });
    return true;
  };
  return read([]) ? files : null;
}
