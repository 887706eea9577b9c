/**
 * The result of `trivet config machine`, a file for the agent. It has secrets, such as the password of a
 * Wi-Fi network, so only root can read it.
 */
import * as z from 'zod';
import { readRunFile } from '../../base/files/checked-json.ts';
import { os } from '../../base/host/system.ts';

export const machineStateFile = '/run/trivet/config/machine.json';

const stateSchema = z.strictObject({
  /** The file on the boot partition, for messages. */
  place: z.string(),
  /** `now`: the settings in the file are used. `kept`: its last valid version is used. */
  serves: z.enum(['now', 'kept', 'nothing']),
  problem: z.string().nullable(),
  /** Full sentences about settings that are ignored, or that the image cannot use. */
  remarks: z.array(z.string()),
  /** The file's text, which the agent saves for later starts. Null if the text is not valid. */
  text: z.string().nullable(),
  /** The host name in the settings, and its line. */
  hostName: z.strictObject({ value: z.string(), line: z.int().min(1) }).nullable(),
  /** The fields of `node` in the settings, and their lines. */
  node: z.array(z.strictObject({ field: z.string(), value: z.unknown(), line: z.int().min(1) })).optional(),
  /** The host name that the machine has without these settings. */
  imageHostName: z.string(),
});

export type MachineState = Readonly<z.infer<typeof stateSchema>>;

export function encodeMachineState(state: MachineState): string {
  return `${JSON.stringify(state)}\n`;
}

/** Returns null if the file is missing or damaged. */
export function readMachineState(file: string): MachineState | null {
  return readRunFile(file, stateSchema);
}

/** Returns the host name that this machine has without a `machine.yaml`. */
export function imageHostName(): string {
  return readMachineState(machineStateFile)?.imageHostName ?? os.hostname();
}
