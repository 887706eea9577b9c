/** Keeps replacements and copies of volumes from beginning while a member may restart for a rollback. */

import { volumeMarks } from '../../../base/previous-version.ts';
import { retry } from '../../../base/repeat.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { readSystemStatus } from '../../../machine/updates/status.ts';
import { backupCalls } from '../calls.ts';
import { annotate, refusal } from '../claims.ts';
import type { BackupContext } from '../site.ts';

export function isOnTrial(): boolean {
  return readSystemStatus()?.state === 'trial';
}

export async function markNode(site: BackupContext): Promise<void> {
  await retry({ ...site, everyMilliseconds: 5_000, failure: 'the Node is not marked yet' }, async () => {
    const name = site.nodeName();
    if (name !== null) await annotate(site.client, refIn(resources.nodes, { name }), volumeMarks.annotations);
    return name !== null;
  });
}

export async function requireSettledMembers(site: BackupContext): Promise<void> {
  const known = site.members.known();
  if (known === null) throw refusal('the cluster is electing a leader: try again.');
  for (const { name, isOnline } of known)
    if (isOnline && (await backupCalls.send(site, name, 'backup.ping', {}, site.signal)).isOnTrial)
      throw refusal(`${name} is trying a new version: try again when its update has ended.`);
}
