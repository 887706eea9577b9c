/**
 * Makes the recovery key of this machine's data partition, and writes an encrypted copy for each operator
 * that the image names. The unencrypted key is never written to a file. An earlier key is replaced, because a
 * power cut may have left a key that no operator can read.
 */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, readSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import * as z from 'zod';
import { writeFileDurably } from '../../base/files/durable.ts';
import { openScoped } from '../../base/files/scoped-file.ts';
import { removeDurably, withWritableBootPartition, writeBootFile } from '../updates/boot-partition.ts';
import type { Device } from '../updates/device.ts';
import { type Receiver, sealKey } from './sealed-key.ts';

export interface RecoveryPaths {
  readonly partition: string;
  /** The list of operators that the image names, written by the build. */
  readonly operators: string;
  /** A file on the data partition that records for which operators the key was made. */
  readonly mark: string;
}

export const recoveryPaths: RecoveryPaths = {
  partition: '/dev/trivet/data',
  operators: '/usr/lib/trivet/recovery-operators.json',
  mark: '/var/lib/trivet-recovery-key',
};

/** The recovery key cannot be made. The message never contains the key. */
export class RecoveryError extends Error {
  override readonly name = 'RecoveryError';
}

const operatorsSchema = z.array(z.strictObject({ name: z.string(), key: z.string() })).min(1);

/** Eight groups of eight letters. Most Latin keyboard layouts have these letters in the same places. */
const keyPattern = /^[cbdefghijklnrtuv]{8}(-[cbdefghijklnrtuv]{8}){7}$/m;

/**
 * @param enrol replaces the partition's recovery key, and returns the new one.
 * @returns the names of the operators.
 * @throws `RecoveryError` and `UpdateError`.
 */
export async function makeRecoveryKey(
  device: Device,
  machine: string,
  places: RecoveryPaths = recoveryPaths,
  enrol: (partition: string) => Promise<string> = enrolBySystemd,
): Promise<string[]> {
  const list = readFileSync(places.operators, 'utf8');
  const operators: readonly Receiver[] = operatorsSchema.parse(JSON.parse(list));
  const origin = { machine, volume: readVolume(places.partition) };
  const key = await enrol(places.partition);
  const directory = path.join(device.paths.bootPartition, 'recovery');
  await withWritableBootPartition(device, async () => {
    for (const operator of operators)
      await writeBootFile(
        path.join(directory, `${operator.name}.json`),
        once(sealKey(key, operator, origin)),
      );
    removeDurably(filesOfFormerOperators(directory, operators));
  });
  // Write the mark last, so that an interrupted run is repeated.
  writeFileDurably(places.mark, list, 0o644);
  return operators.map(({ name }) => name);
}

/**
 * Files of operators that the image no longer names. The key in these files no longer opens the partition.
 */
function filesOfFormerOperators(directory: string, operators: readonly Receiver[]): string[] {
  const current = new Set(operators.map(({ name }) => `${name}.json`));
  return readdirSync(directory)
    .filter((name) => name.endsWith('.json') && !current.has(name))
    .map((name) => path.join(directory, name));
}

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

/**
 * The binary header of LUKS2 (its specification, section 2.1): the magic number, and the volume's UUID as
 * text.
 */
const header = {
  bytes: 512,
  magic: Buffer.from('LUKS\xba\xbe\x00\x02', 'latin1'),
  uuid: [168, 208],
} as const;

function readVolume(partition: string): string {
  const bytes = Buffer.alloc(header.bytes);
  using opened = openScoped(partition, 'r');
  readSync(opened.descriptor, bytes, 0, bytes.length, 0);
  if (!bytes.subarray(0, header.magic.length).equals(header.magic))
    throw new RecoveryError(`${partition} is not encrypted (LUKS2), so it needs no recovery key.`);
  return bytes.toString('latin1', ...header.uuid).replace(/\0.*$/s, '');
}

async function enrolBySystemd(partition: string): Promise<string> {
  const words = ['--unlock-tpm2-device=auto', '--recovery-key', '--wipe-slot=recovery', partition];
  const { stdout } = await promisify(execFile)('systemd-cryptenroll', words).catch((cause) => {
    // Leave standard output out of the message, because it may contain the key.
    const reason = String((cause as { stderr?: string }).stderr ?? '').trim() || 'it cannot be started';
    throw new RecoveryError(`systemd-cryptenroll made no recovery key: ${reason}`);
  });
  const key = keyPattern.exec(stdout)?.[0];
  if (key === undefined) throw new RecoveryError('systemd-cryptenroll printed no recovery key.');
  return key;
}
