/**
 * Replaces all files of a volume in one step, so that a program never sees old and new files together.
 *
 * The files are in a hidden directory, and the link `..data` points to this directory. The names that
 * programs see are links to the files below `..data`. Upstream has the same layout, and some programs rely on
 * it. (pkg/volume/util/atomic_writer.go)
 */
import { createHash } from 'node:crypto';
import path from 'node:path';
import { readLinkOrNull } from '../../../base/files/optional-files.ts';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from '../../../base/host/files.ts';
import type { PlannedFiles } from './plan-files.ts';

const dataLink = '..data';
const generationPrefix = '..generation-';
/**
 * Stands for the content if a file belongs to the pod's user, because the agent has no capability to read
 * such a file.
 */
const digestName = '..digest';

/**
 * Does nothing if the directory already has these files.
 * @param prepare called with the directory of the new files, before programs can see them
 */
export async function writeFiles(
  directory: string,
  files: PlannedFiles,
  prepare: (newFiles: string) => Promise<void> = async () => {},
): Promise<void> {
  const current = readLinkOrNull(path.join(directory, dataLink));
  if (current !== null && hasFiles(path.join(directory, current), files)) return;
  const next = mkdtempSync(`${directory}/${generationPrefix}`);
  chmodSync(next, 0o755);
  // The umask removes permissions from new files and directories, so set their modes afterwards.
  for (const [name, { content, mode }] of files) {
    const file = path.join(next, name);
    makeDirectories(next, path.dirname(name));
    writeFileSync(file, content);
    chmodSync(file, mode);
  }
  if ([...files.values()].some(({ user }) => user !== undefined))
    writeFileSync(path.join(next, digestName), digestOf(files), { mode: 0o600 });
  await prepare(next);
  const link = path.join(directory, '..data_tmp');
  rmSync(link, { force: true });
  symlinkSync(path.basename(next), link);
  renameSync(link, path.join(directory, dataLink));
  linkNames(directory, new Set([...files.keys()].map((name) => name.split('/')[0] as string)));
  // Remove all old directories. An interrupted agent may have left several.
  for (const old of readdirSync(directory))
    if (old.startsWith(generationPrefix) && old !== path.basename(next))
      rmSync(path.join(directory, old), { recursive: true, force: true });
}

export function hasWrittenFiles(directory: string): boolean {
  return readLinkOrNull(path.join(directory, dataLink)) !== null;
}

/** @param below the path of the directory below `top`; '.' for `top` itself */
export function makeDirectories(top: string, below: string): void {
  if (below === '.' || existsSync(path.join(top, below))) return;
  makeDirectories(top, path.dirname(below));
  mkdirSync(path.join(top, below));
  chmodSync(path.join(top, below), 0o755);
}

/** Adds and removes the links that programs see. Other entries are mount points, and stay. */
function linkNames(directory: string, names: ReadonlySet<string>): void {
  const entries = readdirSync(directory, { withFileTypes: true });
  for (const { name } of entries.filter((entry) => entry.isSymbolicLink()))
    if (!name.startsWith('..') && !names.has(name)) unlinkSync(path.join(directory, name));
  const present = new Set(entries.map(({ name }) => name));
  for (const name of names)
    if (!present.has(name)) symlinkSync(`${dataLink}/${name}`, path.join(directory, name));
}

function hasFiles(directory: string, files: PlannedFiles): boolean {
  const digest = path.join(directory, digestName);
  if (existsSync(digest)) return readFileSync(digest, 'utf8') === digestOf(files);
  const present = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  if (present.length !== files.size) return false;
  try {
    return [...files].every(([name, { content }]) =>
      readFileSync(path.join(directory, name)).equals(content),
    );
  } catch {
    // A file is missing, or its mode does not let the agent read it.
    return false;
  }
}

function digestOf(files: PlannedFiles): string {
  const hash = createHash('sha256');
  for (const [name, { content }] of files) hash.update(`${name}\0${content.length}\0`).update(content);
  return hash.digest('hex');
}
