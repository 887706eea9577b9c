/**
 * Copies a file into the root of a running container, which needs no program of the container. The container
 * may change its links at any moment, so each step is opened by itself, and links stay inside the root.
 */

import fs from 'node:fs';
import path from 'node:path';

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_WRONLY } = fs.constants;
/** Linux' flag that opens any kind of file without reading it. Node has no name for it. */
const O_PATH = 0o10000000;
const maxLinks = 40;

/** The target is in another mount than the root, so it may be the application's data. */
export class VolumeError extends Error {
  override readonly name = 'VolumeError';
}

/**
 * A missing source removes the target. A folder is copied without its entries.
 * @throws VolumeError before anything is changed
 */
export function copyIntoRoot(
  root: string,
  { source, target }: Readonly<Record<'source' | 'target', string>>,
) {
  using stack = new DisposableStack();
  const from = fs.lstatSync(source, { throwIfNoEntry: false });
  const ownMount = mountOf(`${root}/.`);
  const requireOwn = (place: string): void => {
    if (mountOf(place) !== ownMount) throw new VolumeError(`${target} is in a volume`);
  };
  const wanted = from?.isDirectory() ? target : path.posix.dirname(target);
  const folder = openFolder(stack, root, wanted, from ? requireOwn : null);
  if (folder === null || from?.isDirectory()) return;
  requireOwn(`${folder}/.`);
  const [place, fresh] = [`${folder}/${path.posix.basename(target)}`, `${folder}/.trivet-${process.pid}`];
  const old = fs.lstatSync(place, { throwIfNoEntry: false });
  if (old) requireOwn(place);
  if (from === undefined) return remove(place, old);
  // Some programs watch a file and not its name, and would miss all changes after it was replaced.
  if (from.isFile() && old?.isFile() && !((from.mode | old.mode) & 0o100)) {
    const descriptor = stack.adopt(fs.openSync(place, O_WRONLY | O_NOFOLLOW | O_NONBLOCK), fs.closeSync);
    const content = fs.readFileSync(source);
    fs.writeFileSync(descriptor, content);
    return fs.ftruncateSync(descriptor, content.length);
  }
  if (from.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(source), fresh);
  else if (from.isFile())
    fs.writeFileSync(fresh, fs.readFileSync(source), { flag: 'wx', mode: modeOf(from) });
  else return;
  const { uid, gid } = old ?? fs.statSync(folder);
  fs.lchownSync(fresh, uid, gid);
  fs.renameSync(fresh, place);
}

function mountOf(place: string): string | undefined {
  using stack = new DisposableStack();
  const descriptor = stack.adopt(fs.openSync(place, O_PATH | O_NOFOLLOW), fs.closeSync);
  return /^mnt_id:\s*(\d+)/m.exec(fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[1];
}

function modeOf({ mode }: fs.Stats): number {
  return mode & 0o100 ? 0o755 : 0o644;
}

/** A folder with files that the container has made stays, because a recursive removal could follow a link. */
function remove(place: string, old: fs.Stats | undefined): void {
  if (old?.isDirectory()) {
    if (fs.readdirSync(place).length === 0) fs.rmdirSync(place);
  } else if (old) fs.unlinkSync(place);
}

/**
 * Returns a path that leads to the folder through its descriptor; null if it is missing and not created.
 * @param beforeCreating gets the parent of each missing folder. Null: no folder is created.
 */
function openFolder(
  stack: DisposableStack,
  root: string,
  folder: string,
  beforeCreating: ((parent: string) => void) | null,
): string | null {
  const open = (name: string, flags: number) =>
    `/proc/self/fd/${stack.adopt(fs.openSync(name, O_DIRECTORY | flags), fs.closeSync)}`;
  const opened = [open(root, 0)];
  const steps = folder.split('/');
  for (let links = 0, step = steps.shift(); step !== undefined; step = steps.shift()) {
    if (step === '..' && opened.length > 1) opened.pop();
    if (['', '.', '..'].includes(step)) continue;
    const next = `${opened.at(-1)}/${step}`;
    const found = fs.lstatSync(next, { throwIfNoEntry: false });
    if (found?.isSymbolicLink()) {
      if (++links > maxLinks) throw new Error(`${folder} has a circle of links`);
      const goal = fs.readlinkSync(next);
      if (goal.startsWith('/')) opened.length = 1;
      steps.unshift(...goal.split('/'));
      continue;
    }
    if (found === undefined) {
      if (beforeCreating === null) return null;
      beforeCreating(`${opened.at(-1)}/.`);
      const { uid, gid } = fs.statSync(opened.at(-1)!);
      fs.mkdirSync(next, 0o755);
      fs.lchownSync(next, uid, gid);
    }
    opened.push(open(next, O_NOFOLLOW));
  }
  return opened.at(-1)!;
}
