/** Reads and damages the slots of a simulated machine, and cuts its power while an update is installed. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { compareVersions } from '../../../base/version-order.ts';
import { decodeEnvironment } from '../boot-environment.ts';
import type { Device, ImageFacts } from '../device.ts';
import { installUpdate, planSteps } from '../install.ts';
import { isStartable } from '../kernel-image.ts';
import { openUpdate } from '../open-update.ts';
import { makeContent, makeDevice, rootHashOf, sha256 } from './update.ts';

/**
 * Installs version 2.0 repeatedly, and interrupts the installation one step later each time. The machine must
 * always be able to start, and to install the update afterwards.
 * @param update the bytes of a full update, or of a patch from version 1.0
 */
export async function cutPowerAtEachStep(
  t: Test,
  bootChain: ImageFacts['bootChain'],
  update: Uint8Array,
): Promise<void> {
  // The slot that is overwritten held an older version that was good.
  for (let prefix = 0; ; prefix += 1) {
    const { device, directory } = makeDevice({ bootChain });
    t.teardown(() => rmSync(directory, { recursive: true }));
    leaveOlderVersion(device);
    const file = path.join(directory, 'x.update');
    writeFileSync(file, update);
    const opened = await openUpdate(file, [device.image.publicKey], device);
    const steps = planSteps(device, opened);
    for (const step of steps.slice(0, prefix)) await step.run();
    await opened.close();
    // Interrupt the next step halfway, which leaves half of the root or an incomplete kernel image.
    if (steps[prefix]?.name.startsWith('write')) spoil(device, steps[prefix]!.name);
    const name = `${prefix} steps, then "${steps[prefix]?.name ?? 'the end'}"`;
    const choice = bootChoice(device);
    t.ok(isWhole(device, choice), `${name}: slot ${choice} is complete`);
    t.equal(choice, prefix === steps.length ? 'b' : 'a', `${name}: the boot loader starts slot ${choice}`);
    if (prefix === steps.length) return;
    if (prefix === 0) continue;
    const again = await installUpdate(file, device, { retry: false, tell: () => {} });
    t.equal(again.kind, 'installed', `${name}: the update can be installed again`);
    t.ok(isWhole(device, 'b'));
    t.equal(bootChoice(device), 'b');
  }
}

export function entries(device: Device): string[] {
  return readdirSync(path.join(device.paths.bootPartition, 'EFI/Linux')).sort();
}

/** The files that firmware would recognize as programs. */
function startable(device: Device): string[] {
  return entries(device).filter((name) =>
    isStartable(path.join(device.paths.bootPartition, 'EFI/Linux', name)),
  );
}

export function environment(device: Device, name: string): Readonly<Record<string, string>> {
  const file = path.join(device.paths.bootPartition, 'trivet', name);
  return (existsSync(file) ? decodeEnvironment(readFileSync(file)) : null) ?? {};
}

export function startOf(device: Device, name: string, length: number): Buffer {
  return readFileSync(path.join(device.paths.partitions, name)).subarray(0, length);
}

/** Puts version 0.9 into slot b, as an earlier update would have left it. */
export function leaveOlderVersion(device: Device): void {
  const { root, verity, kernel } = makeContent('0.9');
  writeFileSync(path.join(device.paths.partitions, 'root-b'), Buffer.concat([root], 4 * 1024 * 1024));
  writeFileSync(path.join(device.paths.partitions, 'verity-b'), Buffer.concat([verity], 256 * 1024));
  writeFileSync(path.join(device.paths.bootPartition, 'EFI/Linux/trivet-b.efi'), kernel);
}

/** Puts the device into a state that a power cut in the middle of the step may leave. */
export function spoil(device: Device, step: string): void {
  if (step === 'write the root') {
    const file = path.join(device.paths.partitions, 'root-b');
    writeFileSync(file, readFileSync(file).fill('half written', 0, 1024 * 1024));
  }
  if (step === 'write the kernel image') {
    const name = device.image.bootChain === 'u-boot' ? 'trivet-b.efi' : 'trivet-b+3.efi';
    const half = Buffer.concat([Buffer.alloc(512), Buffer.from('half a kernel')]);
    writeFileSync(path.join(device.paths.bootPartition, 'EFI/Linux', name), half);
  }
}

/**
 * The slot that the boot loader would start, by the sort order of systemd-boot or by the logic of the boot
 * script.
 */
export function bootChoice(device: Device): string {
  if (device.image.bootChain === 'u-boot') {
    const { good = 'a', trial = '' } = environment(device, 'slots.env');
    const order = [trial, good, 'a', 'b'].filter((slot) => slot !== '');
    return order.find((slot) => startable(device).includes(`trivet-${slot}.efi`)) ?? 'none';
  }
  const bootable = startable(device).filter((name) => name.endsWith('.efi') && !name.includes('+0'));
  const versionOf = (name: string): string => {
    const text = readFileSync(path.join(device.paths.bootPartition, 'EFI/Linux', name), 'latin1');
    return /IMAGE_VERSION=(.*)/.exec(text)?.[1] ?? '';
  };
  bootable.sort((a, b) => compareVersions(versionOf(b), versionOf(a)));
  return bootable[0]?.charAt('trivet-'.length) ?? 'none';
}

/** Whether the slot's kernel image contains the hash of the root in the same slot. */
export function isWhole(device: Device, slot: string): boolean {
  const name = startable(device).find((entry) => entry.startsWith(`trivet-${slot}`));
  if (name === undefined) return false;
  const root = startOf(device, `root-${slot}`, makeContent('0').root.length);
  return rootHashOf(path.join(device.paths.bootPartition, 'EFI/Linux', name)) === sha256(root);
}
