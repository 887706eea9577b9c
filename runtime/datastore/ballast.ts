/**
 * The ballast file reserves disk space. It is deleted when the disk is full. A node with a full disk must
 * still start, serve reads, and accept the deletions that free space. SQLite needs a little free space even
 * to open a database.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const ballastBytes = 1024 * 1024;
const name = 'ballast';

/** Creates the ballast file, if there is space for it. */
export function takeBallast(directory: string): void {
  const file = path.join(directory, name);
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
  rmSync(file);
  return true;
}
