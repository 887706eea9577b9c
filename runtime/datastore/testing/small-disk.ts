/**
 * Mounts a small ext4 file system in memory, for tests with a full disk. It stands in for a small memory
 * card. Needs root and loop devices.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { messageOf } from '../../base/message-of.ts';

export interface SmallDisk {
  readonly directory: string;
  /** Number of bytes written to the device since it was mounted. */
  writtenBytes(): number;
}

const sectorBytes = 512;

/**
 * Mounts the file system with the same options as on an appliance (`image/builder/units/system/var.mount`),
 * except that a file system error does not restart this machine. If mounting fails, returns the reason as a
 * sentence for the test's output.
 */
export function mountSmallDisk(t: Test, mebibytes: number): SmallDisk | { readonly reason: string } {
  const place = mkdtempSync('/dev/shm/trivet-disk-');
  const image = path.join(place, 'image');
  const directory = path.join(place, 'mounted');
  const remove = (): void => rmSync(place, { recursive: true, force: true });
  try {
    mkdirSync(directory);
    writeFileSync(image, '');
    truncateSync(image, mebibytes * 1024 * 1024);
    run('mke2fs', ['-q', '-t', 'ext4', image]);
    run('mount', ['-o', `loop,${mountOptions()}`, image, directory]);
  } catch (error) {
    remove();
    const reason = messageOf(error).trim().split('\n').at(-1);
    return { reason: `a file system in memory needs root and loop devices: ${reason}` };
  }
  t.teardown(() => {
    run('umount', ['--lazy', directory]);
    remove();
  });
  const device = run('findmnt', ['-n', '-o', 'SOURCE', directory]).trim();
  const statistics = `/sys/block/${path.basename(device)}/stat`;
  const sectorsWritten = (): number => Number(readFileSync(statistics, 'utf8').trim().split(/\s+/)[6]);
  const before = sectorsWritten();
  return { directory, writtenBytes: () => (sectorsWritten() - before) * sectorBytes };
}

function mountOptions(): string {
  const unit = path.resolve(import.meta.dirname, '../../../image/builder/units/system/var.mount');
  const [, options = ''] = /^Options=(.*)$/m.exec(readFileSync(unit, 'utf8')) ?? [];
  return options.replace('errors=panic', 'errors=remount-ro');
}

function run(program: string, programArguments: readonly string[]): string {
  const PATH = `${process.env.PATH ?? ''}:/usr/sbin:/sbin`;
  return execFileSync(program, programArguments, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, PATH },
  });
}
