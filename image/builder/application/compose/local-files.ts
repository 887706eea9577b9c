/** Reads the files and folders that a Compose project mounts. */
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { isRecipe, isSecretFolder } from '../../secrets/private-files.ts';
import { isInside, type Project } from '../../secrets/project.ts';
import { surveyFolder } from '../../secrets/survey-folder.ts';
import { isPrivateMode, type LocalFile } from './convert/shipped.ts';
import type { LocalKind } from './convert/sources.ts';

/** A ConfigMap has a key and an item for each file. */
const maxFiles = 200;
const maxDepth = 32;

export function kindOf(localPath: string): LocalKind {
  const stats = orNull(() => statSync(localPath));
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

export interface PrivateContent {
  /** The paths that are left out: private files, links to the outside, and the paths in `named`. */
  readonly hidden: readonly string[];
  /** The other files that have private keys. */
  readonly keys: readonly string[];
}

/** A file that is mounted by itself is wanted, unless it is Trivet's. */
export function findPrivate(folder: string, named: ReadonlySet<string>, project: Project): PrivateContent {
  const top = realpathSync(folder);
  if (!statSync(top).isDirectory()) return { hidden: isRecipe(top) ? [folder] : [], keys: [] };
  if (isSecretFolder(top)) return { hidden: [folder], keys: [] };
  const skipped: string[] = [];
  const { trivet, login, key, link } = surveyFolder(folder, (name) => {
    const isNamed = named.has(path.join(folder, name));
    if (isNamed) skipped.push(path.join(folder, name));
    return !isNamed && path.basename(name) !== '.git';
  });
  const outward = link.filter((one) => existsSync(one) && !isInside(realpathSync(one), top));
  const unwanted = [...skipped, ...trivet, ...login].filter((one) => !project.named.includes(one));
  return { hidden: [...unwanted, ...outward].sort(), keys: key };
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
          mode: 0o644,
        });
      return names.sort().every((name) => read([...steps, name]));
    }
    if (!stats.isFile()) return true;
    leftBytes -= stats.size;
    if (leftBytes < 0) return false;
    // The other bits depend on the umask of a checkout, and would make builds differ.
    const mode = isPrivateMode(stats.mode) ? stats.mode & 0o700 : stats.mode & 0o100 ? 0o755 : 0o644;
    files.push({ path: steps.join('/'), bytes: readFileSync(place), mode });
    return true;
  };
  return read([]) ? files : null;
}
