/**
 * Writes a change that has passed its trial into `machine.yaml`. That file stays the one place for the
 * machine's network, so a person can still edit it, and every version of Trivet reads it.
 */
import { closeSync, existsSync, fstatSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, syncDirectory, writeFileDurably } from '../../base/files/durable.ts';
import { machinePaths, replaceFile } from '../../config/machine/set-up-machine.ts';
import { encodeMachineState, machineStateFile, readMachineState } from '../../config/machine/state-file.ts';
import { lookForFile } from '../../config/source-files.ts';
import { withSecondAttempt } from '../updates/boot-partition.ts';
import { readDevice } from '../updates/device.ts';
import { sectorBytes } from '../updates/kernel-image.ts';
import { networkPaths } from './network-state.ts';

/** Returns the `machine.yaml` that the machine uses, or that has passed its trial since. */
export function readTextInForce(): string {
  const unsaved = readTextIfPresent(networkPaths.unsaved);
  if (unsaved !== null) return unsaved;
  const state = readMachineState(machineStateFile);
  if (state !== null)
    return state.text ?? (state.serves === 'kept' ? readTextIfPresent(machinePaths.kept) : null) ?? '';
  // The machine has started without the file.
  const { sight } = lookForFile(machinePaths.file);
  return sight.kind === 'text' ? sight.text : '';
}

/** Implements `trivet config save-network`. `check-contact` causes another attempt after a failure. */
export async function saveNetwork(): Promise<void> {
  const text = readTextIfPresent(networkPaths.unsaved);
  if (text === null) return;
  // An agent that restarts copies this text to the file `kept`.
  const state = readMachineState(machineStateFile);
  if (state !== null)
    replaceFile(
      machineStateFile,
      encodeMachineState({ ...state, serves: 'now', problem: null, text }),
      0o600,
    );
  writeFileDurably(machinePaths.kept, text);
  await withSecondAttempt(readDevice(), () => overwriteSettings(machinePaths.file, text));
  if (readTextIfPresent(networkPaths.unsaved) !== text) return;
  rmSync(networkPaths.unsaved);
  syncDirectory(path.dirname(networkPaths.unsaved));
  process.stdout.write(`The network is saved in ${machinePaths.file}.\n`);
}

function overwriteSettings(file: string, text: string): void {
  const descriptor = openSync(file, existsSync(file) ? 'r+' : 'w');
  try {
    for (const { offset, bytes } of planWrites(fstatSync(descriptor).size, text)) {
      for (let done = 0; done < bytes.length;)
        done += writeSync(descriptor, bytes, done, bytes.length - done, offset + done);
      fsyncSync(descriptor);
    }
  } finally {
    closeSync(descriptor);
  }
  syncDirectory(path.dirname(file));
}

/**
 * FAT can lose a file that is renamed or truncated during a power cut, but a disk writes one sector whole. So
 * the file is overwritten in place, and its first sector is invalid meanwhile. A machine with an invalid file
 * uses the copy on its data partition.
 */
export function planWrites(sizeBytes: number, text: string): readonly { offset: number; bytes: Buffer }[] {
  const whole = Buffer.alloc(Math.max(sizeBytes, Buffer.byteLength(text)), '\n');
  whole.write(text);
  const first = whole.subarray(0, sectorBytes);
  return [
    { offset: 0, bytes: Buffer.alloc(first.length, '@') },
    { offset: first.length, bytes: whole.subarray(first.length) },
    { offset: 0, bytes: first },
  ];
}
