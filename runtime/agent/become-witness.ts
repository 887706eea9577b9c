/**
 * Decides at the agent's start whether `node.witness` takes effect. A machine with volumes or running pods
 * stays an ordinary node, because a witness would neither serve nor stop them.
 */
import path from 'node:path';
import { readDiskRecords } from '../base/files/disk-records.ts';
import { existsSync } from '../base/host/files.ts';
import { claimTitle, listEntries } from '../components/volumes/disks/entries.ts';
import type { Config } from '../config/schema.ts';

const maxNamedVolumes = 3;

/** Returns full sentences; null if the machine can be a witness. */
export function whyNoWitness({
  dataDirectory,
  containers,
}: Pick<Config, 'dataDirectory' | 'containers'>): string | null {
  const pods = path.join(dataDirectory, 'pods');
  const begin = 'node.witness is not in force, because this machine';
  const anew = 'take it out with trivet remove-node, reset it, and let it join again.';
  const volumes = listEntries(pods).map(({ name, label }) => claimTitle(label?.volume.claim) || name);
  if (volumes.length > 0)
    return `${begin} has volumes, such as ${volumes.slice(0, maxNamedVolumes).join(', ')}. Move or delete them and restart it, or ${anew}`;
  // Further disks are mounted only later, so their volumes cannot be listed now.
  if (readDiskRecords(pods).length > 0)
    return `${begin} has additional disks, which may have volumes. First ${anew}`;
  return existsSync(containers.request)
    ? `${begin} may still run containers. Restart the whole machine.`
    : null;
}

export function withoutWitness<One extends Pick<Config, 'node'>>(config: One): One {
  return { ...config, node: { ...config.node, witness: false } };
}
