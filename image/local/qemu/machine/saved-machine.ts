/**
 * Saves the memory of a paused machine to a file. Another machine can continue from this memory, so that a
 * test need not wait for a boot. QEMU writes and reads the memory as in a migration.
 */

import { quoteForShell } from './command-line.ts';
import { MachineError } from './machine-error.ts';
import type { QmpClient } from './qmp.ts';

/**
 * Options of a machine that continues from a saved state. Its other options must be those of the saved
 * machine.
 */
export interface SavedMachine {
  readonly savedMemory: string;
  readonly copyOfDisk: string;
}

/**
 * The speed at which QEMU writes and reads the memory. At QEMU's default speed, which is meant for a network,
 * each machine would take several seconds.
 */
const transferBytesPerSecond = 4 * 1024 ** 3;
/** Ends a transfer that hangs. Normally half a gigabyte takes a second or two. */
const transferLimitMilliseconds = 300_000;
const pauseMilliseconds = 50;

/**
 * Writes the memory of a paused machine. Afterwards, the file of the machine's disk is complete too, and can
 * be copied. Rejects with `MachineError`.
 */
export async function writeMemory(control: QmpClient, file: string): Promise<void> {
  await control.execute('migrate-set-parameters', { 'max-bandwidth': transferBytesPerSecond });
  await control.execute('migrate', { uri: `exec:cat > ${quoteForShell(file)}` });
  await untilEnded(async () => {
    const answer = (await control.execute('query-migrate')) as { status?: string; 'error-desc'?: string };
    if (answer.status === 'failed')
      throw new MachineError('qmpFailed', `The memory was not saved: ${answer['error-desc']}`);
    return answer.status === 'completed';
  });
}

/** The arguments with which QEMU continues from the memory in this file. */
export function incomingArguments(file: string): string[] {
  return ['-incoming', `exec:cat ${quoteForShell(file)}`];
}

/** Waits until QEMU has read the memory. The machine is then paused. Rejects with `MachineError`. */
export async function untilMemoryIsRead(control: QmpClient): Promise<void> {
  await untilEnded(async () => {
    const { status } = (await control.execute('query-status')) as { status: string };
    return status !== 'inmigrate';
  });
}

async function untilEnded(hasEnded: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + transferLimitMilliseconds;
  while (!(await hasEnded())) {
    if (performance.now() > deadline)
      throw new MachineError('timeout', 'QEMU has not transferred the memory of a machine in time.');
    await new Promise((resolve) => setTimeout(resolve, pauseMilliseconds));
  }
}
