/**
 * Fills one node's store from the backup of a restored site. The other nodes then fetch the images as usual.
 * After a power cut, the work continues with the missing blobs.
 */

import { messageOf } from '../../../base/message-of.ts';
import { retry } from '../../../base/repeat.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import type { ImageSite } from '../../images/site.ts';
import { hexOf } from '../../images/store/blob-store.ts';
import type { SiteImage } from '../../images/store/record.ts';
import { runRestic } from '../restic/run-restic.ts';
import { openSession, type Session } from '../restic/session.ts';
import type { BackupContext } from '../site.ts';
import { type ImageOrder, imageOrderRef, readImageOrders } from './image-order.ts';

/** Resolves when there is no order. An order is never made while the cluster runs. */
export async function restoreImages(
  site: BackupContext,
  report: (warnings: string[]) => void,
): Promise<void> {
  await retry({ ...site, failure: 'the loaded images are not restored yet' }, async () => {
    for (const order of await readImageOrders(site.client)) {
      report(['The loaded images are being restored. Their pods start afterwards.']);
      await carryOut(site, order).catch((error: unknown) => {
        report([`The loaded images could not be restored yet. ${messageOf(error)}`]);
        throw error;
      });
    }
    return true;
  });
  report([]);
}

async function carryOut(site: BackupContext, { source, ...repository }: ImageOrder): Promise<void> {
  const images = (await site.use('images')).site;
  await using session = await openSession(site, { ...repository, folder: source.folder }, site.signal);
  const failures: string[] = [];
  for (const image of await images.catalog.readLoaded())
    if (source.names.includes(image.name))
      await restoreImage(images, session, source.snapshot, image).catch((error: unknown) =>
        failures.push(`${image.name}: ${messageOf(error)}`),
      );
  if (failures.length > 0) throw new Error(failures[0]);
  await perform(site.client, { kind: 'remove', ref: imageOrderRef });
  site.log.info('the loaded images were restored');
}

/** Unlike `restore`, `dump` sets no owners, which the agent's sandbox forbids. */
async function restoreImage({ blobs }: ImageSite, session: Session, snapshot: string, image: SiteImage) {
  const upload = 'restore';
  for (const blob of image.blobs) {
    if (blobs.has(blob)) continue;
    await blobs.cancel(upload);
    blobs.requireRoom(blob.size);
    const target = `--target=${blobs.uploadFile(upload)}`;
    await runRestic(session, ['dump', '--no-lock', target, snapshot, `/${hexOf(blob.digest)}`]);
    await blobs.commit(upload, blob.digest);
    blobs.release(blob.digest);
  }
}
