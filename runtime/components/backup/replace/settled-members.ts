/**
 * Version 0.3.0 cannot finish a replacement, so its pods would wait for ever. Version 0.4.0 cannot finish a
 * copy, and would give its claim an empty volume. Neither begins while a member may have such a version.
 */

import { pause } from '../../../base/clock.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { annotationOf } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { readSystemStatus } from '../../../machine/updates/status.ts';
import { backupCalls } from '../calls.ts';
import { annotate, refusal } from '../claims.ts';
import type { BackupContext } from '../site.ts';

/** On a Node whose version replaces volumes, and has passed its trial. It answers for an offline member. */
export const settledAnnotation = 'trivet/replaces-volumes';
/** The same for snapshots and clones. */
const copyingAnnotation = 'trivet/copies-claims';
const retryMilliseconds = 5_000;

export function isOnTrial(): boolean {
  return readSystemStatus()?.state === 'trial';
}

export async function markWhenSettled({ client, nodeName, clock, signal }: BackupContext): Promise<void> {
  const mark = async (name: string | null): Promise<boolean> => {
    if (name === null || isOnTrial()) return false;
    await annotate(client, refIn(resources.nodes, { name }), {
      [settledAnnotation]: 'true',
      [copyingAnnotation]: 'true',
    });
    return true;
  };
  while (!signal.aborted && !(await mark(nodeName()).catch(() => false)))
    await pause(clock, retryMilliseconds, signal);
}

export async function requireSettledMembers(site: BackupContext, isForCopy = false): Promise<void> {
  const { client, members, signal } = site;
  const { items } = await client.list({ ...resources.nodes, namespace: '' });
  const settled = items.filter(
    (node) => annotationOf(node, isForCopy ? copyingAnnotation : settledAnnotation) !== '',
  );
  const known = members.known();
  if (known === null) throw refusal('the cluster is electing a leader: try again.');
  for (const { name, isOnline } of known) {
    if (!isOnline && !settled.some(({ metadata }) => metadata.name === name))
      throw refusal(
        `${name} is offline, and may run an earlier version. Switch it on, or if it is gone for good: trivet remove-node ${name}`,
      );
    if (!isOnline) continue;
    const answer = await backupCalls.send(site, name, 'backup.ping', {}, signal);
    if (isForCopy && !answer?.copiesClaims) throw refusal(`${name} runs an earlier version: update it.`);
    if (answer?.isOnTrial)
      throw refusal(`${name} is trying a new version: try again when its update has ended.`);
  }
}
