/** Keeps replacements and copies of volumes from beginning while a member may restart for a rollback. */

import { pause } from '../../../base/clock.ts';
import { volumeMarks } from '../../../base/previous-release.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { readSystemStatus } from '../../../machine/updates/status.ts';
import { backupCalls } from '../calls.ts';
import { annotate, refusal } from '../claims.ts';
import type { BackupContext } from '../site.ts';

const retryMilliseconds = 5_000;

export function isOnTrial(): boolean {
  return readSystemStatus()?.state === 'trial';
}

export async function markNode({ client, nodeName, clock, signal }: BackupContext): Promise<void> {
  const mark = async (name: string | null): Promise<boolean> => {
    if (name !== null) await annotate(client, refIn(resources.nodes, { name }), volumeMarks.annotations);
    return name !== null;
  };
  while (!signal.aborted && !(await mark(nodeName()).catch(() => false)))
    await pause(clock, retryMilliseconds, signal);
}

export async function requireSettledMembers(site: BackupContext): Promise<void> {
  const known = site.members.known();
  if (known === null) throw refusal('the cluster is electing a leader: try again.');
  for (const { name, isOnline } of known)
    if (isOnline && (await backupCalls.send(site, name, 'backup.ping', {}, site.signal)).isOnTrial)
      throw refusal(`${name} is trying a new version: try again when its update has ended.`);
}
