/** An ext4 file system in a file, which loses its unsynced data on demand. Needs root. */

import { execFile } from 'node:child_process';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';

const unit = path.resolve(import.meta.dirname, '../../../image/builder/units/system/var.mount');
const sizeBytes = 4 * 2 ** 30;
/**
 * EXT4_IOC_SHUTDOWN with the flag NOLOGFLUSH. Node has no ioctl. The comparison of the devices makes sure
 * that it never hits the computer's own file system.
 */
const shutDown = `open(my $top, '<', $ARGV[0]) or die $!;
-b $ARGV[1] && (stat $top)[0] == (stat $ARGV[1])[6] or die "$ARGV[0] is not on $ARGV[1]";
ioctl($top, 0x8004587d, my $flags = pack('L', 2)) or die $!;`;

async function run(program: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)(program, words)).stdout.trim();
}

export class LossyDisk {
  readonly #file: string;
  readonly #directory: string;
  #isMounted = false;

  constructor(file: string, directory: string) {
    this.#file = file;
    this.#directory = directory;
  }

  async format(): Promise<void> {
    writeFileSync(this.#file, '');
    truncateSync(this.#file, sizeBytes);
    await run('mke2fs', '-q', '-t', 'ext4', this.#file);
  }

  /** Uses the options of the data partition, except that an error must not make this computer panic. */
  async mount(): Promise<void> {
    const options = /^Options=(.*)$/m.exec(readFileSync(unit, 'utf8'))?.[1]?.split(',') ?? [];
    const safe = [...options.filter((one) => !one.startsWith('errors=')), 'errors=remount-ro', 'loop'];
    await run('mount', '-t', 'ext4', '-o', safe.join(), this.#file, this.#directory);
    this.#isMounted = true;
  }

  async sync(): Promise<void> {
    await run('sync', '--file-system', this.#directory);
  }

  /** From now on, nothing reaches the file. */
  async losePower(): Promise<void> {
    await run('perl', '-e', shutDown, this.#directory, await this.#device());
  }

  async unmount(): Promise<void> {
    if (!this.#isMounted) return;
    await run('umount', this.#directory);
    this.#isMounted = false;
    const wait = { what: 'the loop device is free', limitSeconds: 60, pauseMilliseconds: 50 };
    await waitUntil(wait, async () => ((await this.#device()) === '' ? true : null));
  }

  #device(): Promise<string> {
    return run('losetup', '--noheadings', '--output', 'NAME', '--associated', this.#file);
  }
}
