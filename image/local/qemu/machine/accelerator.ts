/**
 * Finds out whether KVM works here. It is not enough that /dev/kvm opens, because under some hypervisors a
 * machine dies in its first instructions. So the check starts a probe machine with the same UEFI firmware as
 * our machines, and requires the firmware to run to completion. Running a BIOS would not be a sufficient
 * test.
 */
import { spawn } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { type Board, boardOf } from './board.ts';
import { provideFirmware } from './firmware.ts';

export type Accelerator = 'kvm' | 'tcg';

/**
 * Returns the accelerator for a board. `available` is the accelerator that works on this host. KVM can run
 * only boards with the architecture of the host.
 */
export function acceleratorFor(board: Board, available: Accelerator): Accelerator {
  return process.arch === board.hostArchitecture ? available : 'tcg';
}

const probeLimitMilliseconds = 10_000;

/** UEFI prints one of these when it starts a boot option, cannot load one, or finds none. */
const firmwareIsDone = /BdsDxe: (starting|failed|No bootable)/;
/** Printed by QEMU when the processor cannot continue. The machine then stops. */
const processorFailed = /KVM internal error|emulation failure/;

let known: Promise<Accelerator> | undefined;

/**
 * Returns `kvm` if a machine really runs under it, otherwise `tcg`, QEMU's software emulation. The test runs
 * once per process.
 */
export function detectAccelerator(): Promise<Accelerator> {
  const mayUseKvm = orNull(() => accessSync('/dev/kvm', constants.R_OK | constants.W_OK)) !== null;
  known ??= mayUseKvm ? probe() : Promise.resolve('tcg');
  return known;
}

async function probe(): Promise<Accelerator> {
  const board = boardOf(process.arch === 'arm64' ? 'arm64' : 'x86_64');
  const { program, machine } = board;
  const firmware = await provideFirmware(board).catch(({ message }: Error) => {
    process.stderr.write(`warning: KVM cannot be tried, so machines are emulated. ${message}\n`);
    return null;
  });
  if (firmware === null) return 'tcg';
  const child = spawn(
    program,
    [
      '-accel',
      'kvm',
      '-cpu',
      'host',
      '-M',
      machine,
      '-m',
      '128',
      '-nodefaults',
      '-no-user-config',
      '-display',
      'none',
      '-serial',
      'stdio',
      '-drive',
      `if=pflash,format=raw,readonly=on,file=${firmware.code.replaceAll(',', ',,')}`,
    ],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  );
  return new Promise((resolve) => {
    const decide = (accelerator: Accelerator): void => {
      clearTimeout(timer);
      child.kill('SIGKILL');
      resolve(accelerator);
    };
    const timer = setTimeout(() => decide('tcg'), probeLimitMilliseconds);
    let output = '';
    const hear = (text: string): void => {
      output += text;
      if (processorFailed.test(output)) decide('tcg');
      else if (firmwareIsDone.test(output)) decide('kvm');
    };
    child.stdout.setEncoding('utf8').on('data', hear);
    child.stderr.setEncoding('utf8').on('data', hear);
    child.on('error', () => decide('tcg'));
    child.on('exit', () => decide('tcg'));
  });
}
