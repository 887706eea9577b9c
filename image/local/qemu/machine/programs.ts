/** Checks that the host has the programs that a machine needs, and runs those besides QEMU. */

import { type ExecFileException, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { isInstalled } from '../../../base/process/is-installed.ts';
import type { Board } from './board.ts';
import { MachineError } from './machine-error.ts';

const startLimitMilliseconds = 10_000;

const programs: readonly (readonly [program: string, debianPackage: string])[] = [
  ['qemu-img', 'qemu-utils'],
  ['setpriv', 'util-linux'],
];

/** Throws a `MachineError` that names the packages to install. */
export function requirePrograms(board: Board, withTpm = false, searchPath?: string): void {
  const tpm = withTpm ? ([['swtpm', 'swtpm']] as const) : [];
  const needed = [[board.program, board.debianPackage] as const, ...programs, ...tpm];
  const missing = needed.filter(([program]) => !isInstalled(program, searchPath));
  if (missing.length === 0) return;
  const names = missing.map(([program]) => program).join(', ');
  const packages = missing.map(([, debianPackage]) => debianPackage).join(' ');
  throw new MachineError(
    'missingProgram',
    `Not installed: ${names}. On Debian: apt-get install --no-install-recommends ${packages}`,
  );
}

export interface OverlayOptions {
  readonly imageFile: string;
  readonly overlayFile: string;
  /** The size that the machine sees. It is larger than the image, so that the data partition has room. */
  readonly sizeBytes: number;
}

/** Creates a disk that takes a machine's writes, so that the image stays unchanged. Throws `MachineError`. */
export async function createOverlay({ imageFile, overlayFile, sizeBytes }: OverlayOptions): Promise<void> {
  const words = ['create', '-q', '-f', 'qcow2', '-F', 'raw', '-b', imageFile, overlayFile, String(sizeBytes)];
  await promisify(execFile)('qemu-img', words).catch((cause: ExecFileException) => {
    if (cause.code === 'ENOENT')
      throw new MachineError('missingProgram', 'qemu-img is not installed: apt-get install qemu-utils');
    if (typeof cause.code === 'string')
      throw new MachineError('diskFailed', `qemu-img cannot be started: ${cause.message}`, { cause });
    throw new MachineError(
      'diskFailed',
      `The machine's disk for ${imageFile} cannot be created: ${String(cause.stderr).trim()}`,
    );
  });
}

/**
 * Starts a program that never outlives this process, and waits until it is ready. Throws `MachineError`.
 * @param explain words the failure, from the program's error output
 * @returns a function that kills the program, and resolves when it has ended
 */
export async function startDaemon(
  command: readonly string[],
  isReady: () => boolean | Promise<boolean>,
  explain: (errorOutput: string) => string,
): Promise<() => Promise<void>> {
  // Start it in its own session, so that Ctrl-C does not reach it.
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let errorOutput = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errorOutput += text));
  const ended = once(child, 'close').catch((error: Error) => (errorOutput += error.message));
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
  };
  for (const deadline = performance.now() + startLimitMilliseconds; !(await isReady()); await pause(20)) {
    if (child.exitCode === null && performance.now() < deadline) continue;
    await stop();
    throw new MachineError('startFailed', explain(errorOutput));
  }
  return stop;
}
