/**
 * Exchanges the container images and manifests in the read-only files of running nodes. Their agents notice
 * both by themselves. Every other change needs a restart (`next-version.ts`).
 */
import fs from 'node:fs';
import path from 'node:path';
import { canonicalName } from '../../../runtime/components/images/store/record.ts';
import { manifestsFile } from '../../../runtime/components/manifests/read/manifest-list.ts';
import { earlierImagesOf, earlierMark } from '../../../runtime/kubernetes/node/engine/root-images.ts';
import { cacheKey } from '../../base/cache/cache.ts';
import { imagesDirectory } from '../../builder/containers/make-images.ts';
import { imageFiles } from '../../builder/containers/write-image.ts';

interface ImageFolder {
  readonly folder: string;
  /** The result of `canonicalName`. */
  readonly name: string;
  readonly description: string;
  /** The name and the aliases. */
  readonly names: readonly string[];
  /** Whether the running version's recipe does not have this image. */
  readonly isEarlier: boolean;
}

export interface LiveChange {
  readonly added: readonly ImageFolder[];
  readonly kept: readonly ImageFolder[];
  /** The names that get another content. */
  readonly changedNames: readonly string[];
  /** The running images whose names all get another content. */
  readonly replaced: readonly ImageFolder[];
  /** The running images with names that the next version lacks. `names` has only those. */
  readonly earlier: readonly ImageFolder[];
}

export function listImageFolders(system: string): readonly ImageFolder[] {
  const directory = path.join(system, imagesDirectory);
  return (fs.existsSync(directory) ? fs.readdirSync(directory) : []).map((entry) => {
    const folder = path.join(directory, entry);
    const description = fs.readFileSync(path.join(folder, imageFiles.description), 'utf8');
    const { reference, aliases = [] } = JSON.parse(description) as { reference: string; aliases?: string[] };
    const names = [reference, ...aliases].map(canonicalName);
    const isEarlier = fs.existsSync(path.join(folder, earlierMark));
    return { folder, name: names[0]!, names, description, isEarlier };
  });
}

/** Compares two directories of read-only files. Returns null if the nodes must restart. */
export function planLiveChange(system: string, next: string): LiveChange | null {
  if (changedFiles(system, next).length > 0) return null;
  const [running, offered] = [listImageFolders(system), listImageFolders(next)];
  const isIn = (list: readonly ImageFolder[]) => (one: ImageFolder) =>
    list.some(({ description }) => description === one.description);
  const kept = running.filter(isIn(offered));
  const others = running.filter((one) => !kept.includes(one));
  const isOffered = (name: string): boolean => offered.some(({ names }) => names.includes(name));
  const staying = kept.flatMap(({ names, isEarlier }) => (isEarlier ? [] : names));
  return {
    kept,
    added: offered.filter((one) => !isIn(running)(one)),
    changedNames: others.flatMap(({ names }) =>
      names.filter((one) => isOffered(one) && !staying.includes(one)),
    ),
    replaced: others.filter(({ names }) => names.every(isOffered)),
    earlier: others
      .map((one) => ({ ...one, names: one.names.filter((name) => !isOffered(name)) }))
      .filter(({ names }) => names.length > 0),
  };
}

/**
 * The images of the last version stay, and those of older ones while they are wanted.
 * @returns a directory with the other images. Delete it when no container uses them.
 */
export function exchangeFiles(
  { system, next }: { readonly system: string; readonly next: string },
  { added, kept, replaced, earlier }: LiveChange,
  wanted: readonly string[],
): string {
  const markOf = ({ folder }: ImageFolder): string => path.join(folder, earlierMark);
  const unused = earlier.filter(
    ({ isEarlier, names }) => isEarlier && !names.some((name) => wanted.includes(name)),
  );
  for (const one of earlier) if (!one.isEarlier) fs.writeFileSync(markOf(one), String(Date.now()));
  for (const one of kept) fs.rmSync(markOf(one), { force: true });
  const retired = fs.mkdtempSync(path.join(system, 'retired-'));
  for (const { folder } of [...unused, ...replaced])
    fs.renameSync(folder, path.join(retired, path.basename(folder)));
  // Agents notice a change by the names of the folders.
  for (const { folder, description } of added)
    fs.renameSync(folder, path.join(system, imagesDirectory, cacheKey(description)));
  const [from, to] = [path.join(next, manifestsFile), path.join(system, manifestsFile)];
  if (fs.existsSync(from) && !hasSameContent(from, to)) fs.renameSync(from, to);
  return retired;
}

/** Returns the paths that differ, other than those of images and manifests. */
export function changedFiles(system: string, next: string, name = 'usr'): readonly string[] {
  if ([imagesDirectory, earlierImagesOf(imagesDirectory)].includes(name)) return [];
  const [left, right] = [path.join(system, name), path.join(next, name)];
  const [one, other] = [left, right].map((file) => fs.lstatSync(file, { throwIfNoEntry: false }));
  if (one === undefined || one.mode !== other?.mode) return [name];
  if (one.ino === other.ino || `/${name}` === manifestsFile) return [];
  if (one.isSymbolicLink()) return fs.readlinkSync(left) === fs.readlinkSync(right) ? [] : [name];
  if (!one.isDirectory()) return hasSameContent(left, right) ? [] : [name];
  const entries = new Set([...fs.readdirSync(left), ...fs.readdirSync(right)]);
  return [...entries].flatMap((entry) => changedFiles(system, next, path.join(name, entry)));
}

function hasSameContent(one: string, other: string): boolean {
  return fs.readFileSync(one).equals(fs.readFileSync(other));
}
