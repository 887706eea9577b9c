/** Finds out which contacts this machine has now (`machine/updates/contacts.ts`). It needs no quorum. */
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { Clock } from '../../base/clock.ts';
import { type Contacts, peerContact } from '../../machine/updates/contacts.ts';
import { readImageFactsIfValid } from '../../machine/updates/device.ts';
import { probeRouter } from '../../machine/updates/probe-router.ts';
import { indexPath } from '../../machine/updates/source/channel-index.ts';
import { readDocument } from './source-files.ts';

const sourceMilliseconds = 20_000;

export async function probeContacts(
  readStatus: () => Promise<ClusterStatus>,
  clock: Clock,
): Promise<Contacts> {
  const { updateSource, updateChannel = 'stable' } = readImageFactsIfValid() ?? {};
  const [status, router, source] = await Promise.all([
    readStatus(),
    probeRouter(),
    updateSource === undefined ? null : probeSource(updateSource, updateChannel, clock),
  ]);
  return { ...peerContact(status), router, ...(source !== null && { source }) };
}

/** A server that refuses the index counts as lost too, because no repair could come from it. */
function probeSource(url: string, channel: string, clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = clock.after(sourceMilliseconds, () => resolve(false));
    void readDocument(url, indexPath(channel), [])
      .then(
        () => resolve(true),
        () => resolve(false),
      )
      .finally(cancel);
  });
}
