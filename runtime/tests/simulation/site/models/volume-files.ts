/** The places that hold the files of volumes, and the helper's operations on them. */
import { sleep } from '../host/time.ts';
import type { Inode } from '../world/disk.ts';
import { systemError } from '../world/system-error.ts';
import { copiesToWrite, isMountedAt } from './drbd.ts';
import { type Files, type Holder, noFiles } from './files.ts';
import type { Machine } from './site.ts';

const copyBytesPerSecond = 400e6;
const directories = new WeakMap<Inode, Holder>();

/** Returns the places that a write to the directory reaches now. There are none while it must wait. */
export function holdersOf(machine: Machine, directory: string): readonly Holder[] {
  if (isMountedAt(directory)) return copiesToWrite(machine, directory);
  const inode = machine.disk.find(directory);
  return inode === undefined ? [] : [holderIn(inode)];
}

function holderIn(inode: Inode): Holder {
  let files = noFiles;
  const holder = directories.get(inode) ?? {
    get files() {
      return files;
    },
    set files(next) {
      files = next;
      inode.size = next.bytes;
    },
  };
  directories.set(inode, holder);
  return holder;
}

export function readFiles(machine: Machine, directory: string): Files {
  const [holder] = holdersOf(machine, directory);
  if (holder === undefined) throw systemError('EIO', directory);
  return holder.files;
}

/**
 * Until it ends, the target has only a part of the files. The pods write on, so a pass that is not the last
 * leaves files of no instant.
 */
export async function copyTree(
  machine: Machine,
  { source, target, spareBytes, isLast }: Readonly<CopyOrder>,
): Promise<void> {
  const before = readFiles(machine, source);
  const store = (files: Files): void => {
    readFiles(machine, target);
    for (const holder of holdersOf(machine, target)) holder.files = files;
  };
  do {
    const { bytes } = readFiles(machine, target);
    const step = Math.min(before.bytes - bytes, copyBytesPerSecond);
    if (step > 0 && spareBytes !== undefined && machine.disk.freeBytes() - step < spareBytes)
      throw systemError('ENOSPC', target);
    store({ ...before, lastRecord: -1, bytes: bytes + step });
    const milliseconds = machine.world.between(20, 300) + (1000 * Math.max(0, step)) / copyBytesPerSecond;
    await sleep(milliseconds);
  } while (readFiles(machine, target).bytes < before.bytes);
  if (isLast && readFiles(machine, source) === before) store(before);
}

interface CopyOrder {
  source: string;
  target: string;
  spareBytes?: number;
  isLast?: boolean;
}
