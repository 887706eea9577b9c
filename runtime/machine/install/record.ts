/**
 * The list of everything that `trivet install` has created. It is written before the files themselves, so
 * that `trivet uninstall` also removes an installation that was interrupted.
 */
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { writeFileDurably } from '../../base/files/durable.ts';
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
  /** Missing before version 0.5.0. */
  firewall: z.enum(firewallModes).optional(),
});

export type InstallationRecord = z.infer<typeof recordSchema>;

/**
 * Returns null if Trivet is not installed.
 * @throws Error if the list is damaged
 */
export function readRecord(machine: Machine): InstallationRecord | null {
  let text: string;
  try {
    text = readFileSync(machine.at(installPaths.record), 'utf8');
  } catch {
    return null;
  }
  const parsed = recordSchema.safeParse(parseJson(text));
  if (parsed.success) return parsed.data;
  throw new Error(
    `${installPaths.record} is damaged or from a newer version: repeat trivet install, which writes it again.`,
  );
}

export function writeRecord(machine: Machine, record: InstallationRecord): void {
  writeFileDurably(machine.at(installPaths.record), `${JSON.stringify(record, null, 2)}\n`, 0o644);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
