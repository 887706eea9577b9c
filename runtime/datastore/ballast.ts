/**
 * The ballast file reserves disk space. It is deleted when the disk is full. A node with a full disk must
 * still start, serve reads, and accept the deletions that free space. SQLite needs a little free space even
 * to open a database.
 *
 * Empty files beside it reserve inodes, because ext4 cannot, and a pod may use up all of them.
 */
import path from 'node:path';
import { existsSync, renameSync, rmSync, writeFileSync } from '../base/host/files.ts';
import { type FileLayer, realFiles } from './log/files.ts';

const ballastBytes = 1024 * 1024;
const name = 'ballast';
const inodeNames = Array.from({ length: 32 }, (_, index) => `${name}-${index}`);
/** SQLite creates up to this many files beside a database. */
const sqliteFiles = 3;

/** Creates the ballast file, if there is space for it. */
export function takeBallast(directory: string): void {
  const file = path.join(directory, name);
  takeInodes(directory);
  if (existsSync(file)) return;
  try {
    writeFileSync(file, new Uint8Array(ballastBytes), { mode: 0o600 });
  } catch {
    // There is not enough space: remove the part that was written.
    rmSync(file, { force: true });
  }
}

/** Deletes the ballast file. Returns false if there was none. */
export function dropBallast(directory: string): boolean {
  const file = path.join(directory, name);
  if (!existsSync(file)) return false;
  for (const each of [file, ...spareInodes(directory).slice(0, sqliteFiles)]) rmSync(each);
  return true;
}

/** Returns file operations for the log that use the reserved inodes in `directory` when the disk has none. */
export function filesWithBallast(directory: string): FileLayer {
  return {
    ...realFiles,
    create: (file) =>
      realFiles.create(file).catch((error: NodeJS.ErrnoException) => {
        const [spare] = spareInodes(directory);
        if (error.code !== 'ENOSPC' || spare === undefined) throw error;
        // Rename the file, because a pod could take the inode of a deleted one.
        renameSync(spare, file);
        return realFiles.create(file);
      }),
  };
}

function takeInodes(directory: string): void {
  try {
    for (const file of inodeNames.map((each) => path.join(directory, each)))
      if (!existsSync(file)) writeFileSync(file, '', { mode: 0o600 });
  } catch {
    // The disk has no inodes. The next checkpoint tries again.
  }
}

function spareInodes(directory: string): readonly string[] {
  return inodeNames.map((each) => path.join(directory, each)).filter((file) => existsSync(file));
}
