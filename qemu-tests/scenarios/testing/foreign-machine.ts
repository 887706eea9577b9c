/**
 * A stock Debian as a machine on which a test installs Trivet. The test runs commands in it, over the console
 * that an appliance uses for its administration protocol.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Lab } from '../../../image/local/qemu/lab/lab.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { BootImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { makeStockDebian } from '../../bench/stock-debian.ts';

const guest = (name: string): string => path.join(import.meta.dirname, 'guest', name);
const unit = 'test-shell.service';
/** The machine is emulated, and boots beside others. */
const bootLimitSeconds = 1_800;
const commandLimitMilliseconds = 2_700_000;

/** Adds the machine to the lab and leaves it off. It finds `files` in the directory /root/files. */
export function addForeignMachine(lab: Lab, image: BootImage, files: readonly string[]): Promise<Machine> {
  const disk = path.join(lab.directory, `files-${lab.machines.length}.tar`);
  for (const file of files)
    execFileSync('tar', ['--append', '--file', disk, '-C', path.dirname(file), path.basename(file)]);
  return lab.addMachine({ image, extraDiskFiles: [disk] });
}

/** Like `addForeignMachine`, with a Debian that needs no root to be made. */
export async function addStockDebian(lab: Lab, files: readonly string[]): Promise<Machine> {
  const { image } = await makeStockDebian(path.join(lab.directory, 'stock'), async (root) =>
    addTestShell(root),
  );
  return await addForeignMachine(lab, image, files);
}

export function addTestShell(root: string): void {
  const units = path.join(root, 'etc/systemd/system');
  cpSync(guest('test-shell.py'), path.join(root, 'usr/lib/test-shell.py'));
  cpSync(guest('inventory.sh'), path.join(root, 'usr/lib/inventory.sh'));
  cpSync(guest(unit), path.join(units, unit));
  mkdirSync(path.join(units, 'multi-user.target.wants'), { recursive: true });
  symlinkSync(`../${unit}`, path.join(units, 'multi-user.target.wants', unit));
  // Otherwise systemd would start a getty on the console that the test uses.
  symlinkSync('/dev/null', path.join(units, 'serial-getty@hvc0.service'));
  // The maintainer scripts of Debian's packages create this link, but they may not have run.
  rmSync(path.join(root, 'var/run'), { recursive: true, force: true });
  symlinkSync('/run', path.join(root, 'var/run'));
  // Debian's installer writes this file, and containerd copies it into each pod.
  writeFileSync(path.join(root, 'etc/hosts'), '127.0.0.1 localhost\n127.0.1.1 debian\n');
}

/**
 * Waits until the machine has finished its start, and unpacks its files. During the boot, cloud-init still
 * writes files, which would distort the result of `takeInventory`.
 */
export async function waitForShell(machine: Machine): Promise<void> {
  const what = 'the stock system has finished its start';
  await waitUntil({ what, limitSeconds: bootLimitSeconds, report: () => machine.report() }, async () => {
    const command = 'systemctl is-system-running';
    const { output } = await machine.request('run', { command }, 20_000);
    return /^(running|degraded)/.test(output) ? true : null;
  });
  await runIn(machine, 'mkdir -p /root/files && tar -xf /dev/vdb -C /root/files');
}

declare module '../../../runtime/admin/methods.ts' {
  interface AdminMethods {
    /** Only the foreign machine of the tests serves this. */
    run: { params: { command: string }; valid: never; result: Result; event: never };
  }
}

interface Result {
  readonly status: number;
  readonly output: string;
}

/** Runs a command as root, and returns its output. Rejects if it fails. */
export async function runIn(machine: Machine, command: string): Promise<string> {
  const { status, output } = await machine.request('run', { command }, commandLimitMilliseconds);
  if (status === 0) return output;
  throw new Error(`"${command}" ended with ${status} in the stock system: ${output}`);
}

const inventoryFile = '/root/inventory';

/** Records a list of everything that an installation could leave behind or change. */
export async function takeInventory(machine: Machine): Promise<void> {
  await runIn(machine, `bash /usr/lib/inventory.sh > ${inventoryFile}`);
}

/**
 * Returns the differences from the recorded inventory: `>` is new, `<` is missing. The comparison runs inside
 * the machine, because an inventory (a megabyte) is too large for the console.
 */
export async function compareInventory(machine: Machine): Promise<string> {
  return await runIn(machine, `bash /usr/lib/inventory.sh | diff ${inventoryFile} - | grep '^[<>]' || true`);
}
