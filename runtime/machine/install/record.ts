/**
 * The list of everything that `trivet install` has created. It is written before the files themselves, so
 * that `trivet uninstall` also removes an installation that was interrupted.
 */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { tunnelNames } from '../../base/cluster-network.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { readFileSync } from '../../base/host/files.ts';
import { orNull } from '../../base/or-null.ts';
import { defineRecord } from '../../base/records/record.ts';
import { firewallModes } from './firewall/entries.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';

const recordSchema = z.object({
  format: z.literal(1),
  version: z.string(),
  /** Files and links, as absolute paths. */
  files: z.array(z.string()),
  /** Directories that did not exist before. A parent comes before its content. */
  directories: z.array(z.string()),
  units: z.array(z.string()),
  /** Settings of the kernel that containers change, with their values before the installation. */
  kernelSettings: z.record(z.string(), z.string()),
  /** A record without this field is of an installation that has opened the firewall only for pods. */
  firewall: z.enum(firewallModes).optional(),
  /** Set for an installation from a package: what `trivet install` has found out for all later versions. */
  package: z
    .object({
      hasContainers: z.boolean(),
      userspaceTunnel: z.enum(tunnelNames).optional(),
      /** The directory of the last version whose units were written and started. */
      activated: z.string().optional(),
    })
    .optional(),
});

export type InstallationRecord = z.infer<typeof recordSchema>;

export const installationRecord = defineRecord({
  title: 'the list of installed files',
  place: { file: installPaths.record },
  version: 1,
  schema: recordSchema,
  empty: null,
  whenDamaged: { advice: 'Repeat trivet install, which writes it again.' },
});

/**
 * Returns null if Trivet is not installed.
 * @throws RecordError
 */
export function readRecord(machine: Pick<Machine, 'at'>): InstallationRecord | null {
  const text = orNull(() => readFileSync(machine.at(installPaths.record), 'utf8'));
  return text === null ? null : installationRecord.decode(text);
}

/** Returns null also if the record is damaged. An installation then writes a new one, with the same paths. */
export function readRecordOrNull(machine: Pick<Machine, 'at'>): InstallationRecord | null {
  return orNull(() => readRecord(machine));
}

/** Writes only a changed record, so that a machine with a full disk still starts. */
export function writeRecord(machine: Machine, record: InstallationRecord): void {
  const stored: unknown = JSON.parse(installationRecord.encode(record));
  if (isDeepStrictEqual(readRecordOrNull(machine), stored)) return;
  writeFileDurably(machine.at(installPaths.record), `${JSON.stringify(stored, null, 2)}\n`, 0o644);
}
