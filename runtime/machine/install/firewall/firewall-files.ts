/**
 * The files through which the agent directs `trivet-firewall.service`. It has no right to change a firewall.
 */
import { readRecordFileOrNull } from '../../../base/files/checked-json.ts';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { existsSync, mkdirSync, writeFileSync } from '../../../base/host/files.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { installPaths } from '../paths.ts';
import { type FirewallNeeds, needsSchema } from './entries.ts';

export const firewallFiles = {
  /** Outlasts a restart, so that the entries exist before the agent runs. */
  needs: `${installPaths.data}/firewall.json`,
  /** systemd starts the service while this file exists. */
  request: `${installPaths.runtime}/firewall-request`,
  /** Exists if the last run has failed, and has the reason. */
  failure: `${installPaths.runtime}/firewall-failure`,
} as const;

export const firewallNeedsRecord = defineRecord({
  title: 'the ports that the agent needs',
  place: { file: 'firewall.json' },
  version: 1,
  schema: needsSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** Returns null if the file is missing or damaged. */
export function readNeeds(file: string): FirewallNeeds | null {
  return readRecordFileOrNull(file, firewallNeedsRecord);
}

/** Returns whether the needs have changed. */
export function saveNeeds(needs: FirewallNeeds, at = (file: string) => file): boolean {
  const text = `${firewallNeedsRecord.encode(needs)}\n`;
  if (text === readTextIfPresent(at(firewallFiles.needs))) return false;
  mkdirSync(at(installPaths.data), { recursive: true, mode: 0o700 });
  writeFileDurably(at(firewallFiles.needs), text, 0o600);
  return true;
}

/** Does nothing on a machine with an image. */
export function requestFirewallUpdate(): void {
  if (existsSync(installPaths.record)) writeFileSync(firewallFiles.request, '');
}
