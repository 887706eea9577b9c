/**
 * Tests one cell of the result table: one image with one failure. Rejects with the reason if the test fails.
 */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine, MachineOptions } from '../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { type Failure, failures } from './failures.ts';
import { breakInit, corruptRoot, fillBootPartition, leaveOneTry } from './sabotage.ts';
import { imageOf, makeMachine, type Subject, secondVersion } from './subject.ts';

/**
 * The time limit of a cell. It covers three tries of the new version and one start of the old version. Each
 * try lasts until the watchdog or the health check ends it. The machine may be emulated without KVM, and
 * shares the host with others.
 */
const cellLimitSeconds = 3600;
const maxTries = 3;

/** The line that marks each start of the machine on its console, for each boot chain. */
const startLines = {
  'systemd-boot': /BdsDxe: starting Boot|starting slot . from the BIOS/,
  'u-boot': /Booting \/EFI.Linux.trivet-[ab]\.efi/,
} as const;

export interface CellResult {
  /** How often the machine started during the test. */
  readonly starts: number;
  readonly seconds: number;
}

export interface CellOptions {
  /**
   * Start with only one boot attempt left for the new version, so that the test need not wait for the others.
   */
  readonly lastTry?: boolean;
  /** Additional options for the machine. */
  readonly machine?: Partial<MachineOptions>;
  /** Called when the machine runs the version that it will keep. */
  readonly check?: (machine: Machine) => Promise<void>;
}

/** @param installed the disk of a device that has installed the new version and is about to try it. */
export async function runCell(
  subject: Subject,
  name: string,
  installed: string,
  { lastTry = false, machine: more = {}, check }: CellOptions = {},
): Promise<CellResult> {
  if (name === 'esp-full') return runFullBootPartition(subject);
  const failure = failures.find((one) => one.name === name);
  if (failure === undefined) throw new Error(`there is no failure called ${name}; see failures.ts`);
  const disk = copyDisk(installed, path.join(subject.directory, `${name}.raw`));
  if (failure.change?.kind === 'init') await breakInit(subject, disk, failure.change);
  if (failure.change?.kind === 'root') corruptRoot(subject, disk);
  if (lastTry) await leaveOneTry(subject, disk, maxTries);
  return withMachine(subject, name, { image: imageOf(disk), ...more }, async (machine) => {
    if (failure.change === null) await expectToStay(subject, machine);
    else await expectOldVersion(subject, machine, failure, lastTry ? 1 : maxTries);
    await check?.(machine);
  });
}

/**
 * Expects exactly `tries` boot attempts of the new version. Then the old version must run again, and report
 * the other slot as failed.
 */
async function expectOldVersion(
  subject: Subject,
  machine: Machine,
  failure: Failure,
  tries: number,
): Promise<void> {
  const system = await waitForSystem(
    machine,
    `the old version is back after: ${failure.title}`,
    ({ slot, other }) => slot === 'a' && other?.state === 'failed',
  );
  expect(
    system.version === subject.first.version,
    `slot a runs version ${system.version} instead of ${subject.first.version}`,
  );
  expect(system.state === 'good', `slot a is ${system.state} instead of good`);
  const starts = startsOf(subject, machine);
  expect(
    starts === tries + 1,
    `the machine started ${starts} times; expected: ${tries} with the new version, and one with the old one`,
  );
}

/** Expects that the new version marks itself good, and runs again after a restart. */
async function expectToStay(subject: Subject, machine: Machine): Promise<void> {
  const isGood = ({ slot, state, version }: SystemStatus): boolean =>
    slot === 'b' && state === 'good' && version === secondVersion;
  await waitForSystem(machine, 'the new version is marked good', isGood);
  expect(
    startsOf(subject, machine) === 1,
    'the new version needed more than one start until it was marked good',
  );
  await machine.reset();
  await waitUntil(
    { what: 'the machine has restarted', limitSeconds: cellLimitSeconds, report: () => machine.report() },
    async () => (startsOf(subject, machine) >= 2 ? true : null),
  );
  const again = await waitForSystem(machine, 'the new version runs again', isGood);
  expect(again.other?.state === 'good', `the old version is ${again.other?.state} instead of good`);
}

/**
 * Expects that the update is refused if the boot partition has no room for a kernel image. Slot b must stay
 * empty, and the old version must continue.
 */
async function runFullBootPartition(subject: Subject): Promise<CellResult> {
  const disk = copyDisk(subject.first.image.file, path.join(subject.directory, 'esp-full.raw'));
  await fillBootPartition(subject, disk);
  // Copy the disk, because it can be attached to only one machine at a time.
  const updateDisk = copyDisk(subject.updateDisk, path.join(subject.directory, 'esp-full.update'));
  const options = { image: imageOf(disk), extraDiskFiles: [updateDisk] };
  return withMachine(subject, 'esp-full', options, async (machine) => {
    const { lastUpdate, ...system } = await waitForSystem(
      machine,
      'the update is refused',
      (status) => status.lastUpdate !== null,
    );
    expect(lastUpdate?.ok === false, `the update was not refused: ${lastUpdate?.message}`);
    expect(
      /boot partition|\/efi/.test(lastUpdate?.message ?? ''),
      `the refusal does not name the boot partition: ${lastUpdate?.message}`,
    );
    expect(
      system.slot === 'a' && system.state === 'good',
      `slot ${system.slot} runs and is ${system.state}; expected: slot a runs and is good`,
    );
    expect(system.other?.state === 'empty', `slot b is ${system.other?.state} instead of empty`);
    await machine.reset();
    await waitUntil(
      { what: 'the machine has restarted', limitSeconds: cellLimitSeconds, report: () => machine.report() },
      async () => (startsOf(subject, machine) >= 2 ? true : null),
    );
    await waitForSystem(
      machine,
      'the old version starts again',
      ({ slot, state }) => slot === 'a' && state === 'good',
    );
  });
}

export async function waitForSystem(
  machine: Machine,
  what: string,
  matches: (system: SystemStatus) => boolean,
): Promise<SystemStatus> {
  let last = '';
  return await waitUntil(
    {
      what,
      limitSeconds: cellLimitSeconds,
      pauseMilliseconds: 1000,
      report: () => `last status: ${last}\n${machine.report()}`,
    },
    async () => {
      const system = (await machine.request('update.status')) as SystemStatus;
      last = JSON.stringify(system);
      return matches(system) ? system : null;
    },
  );
}

/** Switches a machine on and calls `work`. If `work` succeeds, the machine's files are removed. */
export async function withMachine(
  subject: Subject,
  name: string,
  options: Partial<MachineOptions>,
  work: (machine: Machine) => Promise<void>,
): Promise<CellResult> {
  const startedAt = performance.now();
  const machine = await makeMachine(subject, name, options);
  try {
    await machine.powerOn();
    await work(machine);
  } catch (error) {
    await machine.close();
    throw error;
  }
  const starts = startsOf(subject, machine);
  await machine.close();
  // Do not keep the files of a successful test, because the disks are large.
  for (const file of [
    `${name}.qcow2`,
    `${name}.raw`,
    `${name}.raw.efi`,
    `${name}.raw.filler`,
    `${name}.update`,
    `${name}.vars`,
  ]) {
    rmSync(path.join(subject.directory, file), { force: true });
  }
  return { starts, seconds: (performance.now() - startedAt) / 1000 };
}

function startsOf({ first }: Subject, machine: Machine): number {
  const { bootChain } = first.image;
  if (bootChain === 'pi-firmware') throw new Error('QEMU cannot run the firmware of a Raspberry Pi 5.');
  return machine.console.lines.filter((line) => startLines[bootChain].test(line)).length;
}

export function copyDisk(source: string, target: string): string {
  const { status, stderr } = spawnSync('cp', ['--sparse=always', source, target], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${source} cannot be copied: ${stderr}`);
  return target;
}

export function expect(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}
