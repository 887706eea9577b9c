/**
 * Runs a program in a root directory that holds nothing else: read-only, without /proc, /dev and /tmp, with
 * one writable directory, `/data`. The user must be root, or the kernel must let every user create
 * namespaces.
 */
import { execFileSync, type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import path from 'node:path';

export interface EmptyRootOptions {
  /** The directory that becomes the root; must not exist yet. */
  readonly root: string;
  readonly executable: string;
  /** A static emulator for an executable of another processor; null to run the executable directly. */
  readonly emulator: string | null;
  readonly words: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

/**
 * In `words`, this argument is replaced by the command with which the program can start itself again inside
 * the root.
 */
export const again = 'COMMAND';

/**
 * Runs the program and returns its result. Throws an error if no mount namespace can be created, so that the
 * test does not pass without a check.
 */
export function runInEmptyRoot(options: EmptyRootOptions): SpawnSyncReturns<string> {
  const { root, emulator } = options;
  mkdirSync(path.join(root, 'data'), { recursive: true });
  copyFileSync(options.executable, path.join(root, 'program'));
  if (emulator !== null) copyFileSync(whereIs(emulator), path.join(root, 'emulator'));
  const program = [...(emulator === null ? [] : ['/emulator']), '/program'];
  const words = options.words.flatMap((word) => (word === again ? program : [word]));
  const script =
    'set -e; root=$1; shift; mount --bind "$root" "$root"; mount -o remount,bind,ro "$root"; ' +
    'mount -t tmpfs tmpfs "$root/data"; exec chroot "$root" "$@"';
  const isRoot = process.getuid?.() === 0;
  const result = spawnSync(
    'unshare',
    ['--mount', ...(isRoot ? [] : ['--map-root-user']), 'sh', '-c', script, 'sh', root, ...program, ...words],
    {
      encoding: 'utf8',
      cwd: '/',
      // The shell needs PATH to find the programs that prepare the root. The tested program gets only these
      // variables.
      env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...options.environment },
      timeout: 240_000,
    },
  );
  if (result.error) throw new Error(`unshare cannot be started: ${result.error.message}`);
  if (/^unshare: /m.test(result.stderr)) {
    throw new Error(
      `this test needs a mount namespace, and this machine refuses to create one: ${result.stderr}`,
    );
  }
  return result;
}

function whereIs(program: string): string {
  return execFileSync('sh', ['-c', 'command -v "$1"', 'sh', program], { encoding: 'utf8' }).trim();
}
