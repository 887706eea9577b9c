/**
 * Provides machines that have already formed a cluster, for tests that do not test how a cluster forms. The
 * first such test of a run boots the machines, and saves their memory and disks. In the other tests, the
 * machines continue from this saved state. Their clocks also continue from the moment of saving, as after a
 * pause.
 */
import { existsSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import type { BootImage } from '../../machine/image.ts';
import type { Machine } from '../../machine/machine.ts';
import type { SavedMachine } from '../../machine/saved-machine.ts';
import type { Lab } from '../lab.ts';
import { waitForCluster } from '../observe.ts';

export interface StartOptions {
  /** The lab's image, which must boot directly (without firmware). */
  readonly image: BootImage;
  readonly count: number;
  readonly limitSeconds: number;
}

/**
 * The environment variable that names the directory for the saved machines of a run. If it is not set, every
 * test boots its own machines.
 */
const directoryVariable = 'TRIVET_SAVED_MACHINES';

/** Starts machines that have already formed a cluster. Rejects with `MachineError` or `WaitError`. */
export async function startCluster(lab: Lab, options: StartOptions): Promise<readonly Machine[]> {
  const { image, count, limitSeconds } = options;
  const base = process.env[directoryVariable];
  const saved = base === undefined ? null : path.join(base, directoryNameOf(image, count));
  const isSaved = saved !== null && existsSync(saved);
  const machines: Machine[] = [];
  for (let number = 1; number <= count; number += 1)
    machines.push(await lab.addMachine(isSaved ? savedMachine(saved, number) : {}));
  await Promise.all(machines.map((machine) => machine.powerOn()));
  // Resume all machines at the same time, so that none of them regards another as lost.
  if (isSaved) await Promise.all(machines.map((machine) => machine.resume()));
  await waitForCluster(machines, limitSeconds);
  if (saved !== null && !isSaved) await saveMachines(machines, saved);
  return machines;
}

/**
 * Returns the name of the directory that holds `count` saved machines of the image. The name includes the
 * time at which the image was built, because saved machines of an older image must not be used.
 */
function directoryNameOf(image: BootImage, count: number): string {
  return `${path.basename(image.file, '.raw')}-${Math.round(statSync(image.file).mtimeMs)}-${count}`;
}

function savedMachine(directory: string, number: number): SavedMachine {
  return {
    savedMemory: path.join(directory, `n${number}.memory`),
    copyOfDisk: path.join(directory, `n${number}.qcow2`),
  };
}

/** Saves the machines into `target`, unless another test has done this in the meantime. */
async function saveMachines(machines: readonly Machine[], target: string): Promise<void> {
  const base = path.dirname(target);
  const directory = mkdtempSync(path.join(base, 'saving-'));
  await Promise.all(machines.map((machine) => machine.pause()));
  await Promise.all(machines.map((machine) => machine.save(directory)));
  await Promise.all(machines.map((machine) => machine.resume()));
  try {
    renameSync(directory, target);
  } catch (error) {
    if (!existsSync(target)) throw error;
    rmSync(directory, { recursive: true });
  }
}
