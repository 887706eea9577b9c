/** Keeps sites reachable when changes of keys or buckets overlap. */
import { messageOf } from '../../../../runtime/base/message-of.ts';
import type { BucketLocation } from '../../../../runtime/components/bucket/bucket.ts';
import { handoverSchema } from '../../../../runtime/components/fleet/format/handover.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { readSigned } from '../../../../runtime/components/fleet/format/trust.ts';
import { publicKeyOf, signDocument } from '../../../../runtime/machine/updates/source/signed-document.ts';
import { openNextBucket, type SiteEntry } from '../fleet-directory.ts';
import { inGroups } from '../in-groups.ts';
import { downloadOrder, type FleetAccess, refuseOlderKeys } from '../order-files.ts';
import { readKeys } from './key-files.ts';

/** A fleet has one move at a time, and only the files of the moving sites show it. @throws BuildError */
export async function refuseOtherMoves(access: FleetAccess, selected: readonly SiteEntry[]): Promise<void> {
  const surveyed = new Set(selected);
  const others = access.fleet.sites.filter((site) => !surveyed.has(site));
  await inGroups(others, async (site) => {
    const { file } = await downloadOrder(access, 'configuration', site);
    if (file !== null) refuseOlderKeys(access, site, file);
  });
}

/** A site can arrive at a goal while the operator corrects it. There, it must find the way to the new one. */
export async function forwardSites(
  access: FleetAccess,
  sites: readonly SiteEntry[],
  abandoned: BucketLocation,
  warn: (text: string) => void,
): Promise<void> {
  const bucket = openNextBucket(abandoned);
  await inGroups(sites, async (site) => {
    const { file } = await downloadOrder(access, 'configuration', site);
    if (file !== null) await bucket.put(pathOf('configuration', site.name), file);
  }).catch((error: unknown) =>
    warn(
      `A site that has just reached ${abandoned.address} would stay there: copy the folder orders to it. ${messageOf(error)}`,
    ),
  );
}

/** Signs those handovers again that another Git branch has signed with a fleet key which is replaced now. */
export function adoptHandovers({ directory, fleet, signer }: FleetAccess, sites: readonly SiteEntry[]): void {
  const former = readKeys(directory)
    .filter((key) => key.asymmetricKeyType === 'ed25519')
    .map(publicKeyOf);
  for (const { keys } of sites) {
    if (!keys?.handover || readSigned(keys.handover, handoverSchema, fleet.fleetKey)) continue;
    const handover = former.map((key) => readSigned(keys.handover, handoverSchema, key)).find(Boolean);
    if (handover) keys.handover = signDocument(handover, [signer]);
  }
}
