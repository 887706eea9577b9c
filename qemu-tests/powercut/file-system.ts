/**
 * Checks with e2fsck that the file system on a disk's data partition has no errors after its journal was
 * replayed.
 */
import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readSync, rmSync } from 'node:fs';
import { decodeTable, primarySectors } from '../../runtime/base/formats/gpt/gpt.ts';
import { sectorBytes } from './layout.ts';

/**
 * e2fsck(8) exits with this code if it has cleaned up after a journal or an interrupted deletion. This is not
 * an error.
 */
const correctedExitCode = 1;

/** Returns the errors, or null. `scratchFile` is overwritten and removed. The disk is not changed. */
export function checkFileSystem(diskFile: string, scratchFile: string): string | null {
  const start = Buffer.alloc(primarySectors * sectorBytes);
  const descriptor = openSync(diskFile, 'r');
  readSync(descriptor, start, 0, start.length, 0);
  closeSync(descriptor);
  const data = decodeTable(start).partitions.find(({ name }) => name === 'data');
  // The first boot creates the data partition, so there may be none yet.
  if (data === undefined) return null;
  try {
    const [from, bytes] = [data.firstLba * sectorBytes, data.sectors * sectorBytes];
    const copy = [`if=${diskFile}`, `of=${scratchFile}`, 'bs=1M', 'conv=sparse', 'status=none'];
    spawnSync('dd', [...copy, 'iflag=skip_bytes,count_bytes', `skip=${from}`, `count=${bytes}`]);
    const repaired = fsck(['-p', scratchFile]);
    if (repaired.code > correctedExitCode) return `e2fsck -p ended with ${repaired.code}: ${repaired.output}`;
    const checked = fsck(['-f', '-n', scratchFile]);
    return checked.code === 0 ? null : `e2fsck -fn ended with ${checked.code}: ${checked.output}`;
  } finally {
    rmSync(scratchFile, { force: true });
  }
}

function fsck(words: readonly string[]): { code: number; output: string } {
  const run = spawnSync('e2fsck', words, { encoding: 'utf8' });
  if (run.error)
    throw new Error(`e2fsck cannot be started (apt-get install e2fsprogs): ${run.error.message}`);
  return { code: run.status ?? -1, output: `${run.stdout}${run.stderr}`.trim() };
}
