/** Backs up the blobs of the loaded images into one snapshot. Their records are in the datastore. */

import path from 'node:path';
import { writeFile } from '../../../base/host/async-files.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Manifest } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { distinct } from '../../images/manifest.ts';
import { askNode, fetchBlobs } from '../../images/peers/fetch-blobs.ts';
import { onlinePeers } from '../../images/site.ts';
import { hexOf } from '../../images/store/blob-store.ts';
import { loadedRecords, type SiteImage } from '../../images/store/record.ts';
import { backupCalls } from '../calls.ts';
import { backupPaths } from '../paths.ts';
import { createRepository } from '../restic/create-repository.ts';
import { despiteRepairs, summaryOf } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import { openSession } from '../restic/session.ts';
import type { BackupContext } from '../site.ts';
import { temporaryIn } from '../temporary.ts';

/** Gives the job to the node that has the most images. A failure becomes a problem of the backup. */
export async function saveImages(
  site: BackupContext,
  repository: Repository,
  signal: AbortSignal,
  onBegin: () => void,
): Promise<Partial<Manifest>> {
  try {
    if ((await site.client.list(loadedRecords, { limit: 1 })).items.length === 0) return {};
    onBegin();
    const images = (await site.use('images')).site;
    const nodes = [site.nodeName() ?? '', ...onlinePeers(images)];
    const count = async (node: string) =>
      (await askNode(images, node, 'images.complete', {}).catch(() => [])).length;
    const counts = await Promise.all(nodes.map(count));
    return await backupCalls.send(
      site,
      nodes[counts.indexOf(Math.max(...counts))]!,
      'backup.images',
      repository,
      signal,
    );
  } catch (error) {
    signal.throwIfAborted();
    return { problems: [`the loaded images are missing: ${messageOf(error)}`] };
  }
}

export async function saveOwnImages(site: BackupContext, repository: Repository): Promise<Partial<Manifest>> {
  const images = (await site.use('images')).site;
  const saved: SiteImage[] = [];
  const problems: string[] = [];
  const loaded = await images.catalog.readLoaded();
  // A file gets every blob anew, however long it has been on the disk. A repository has read it early.
  if (repository.folder !== '')
    for (const { digest } of distinct(loaded.flatMap(({ blobs }) => blobs)))
      await images.blobs.verify(digest);
  for (const image of loaded)
    await fetchBlobs(images, image.blobs, site.signal).then(
      () => saved.push(image),
      (error: unknown) => problems.push(`the image ${image.name} is missing: ${messageOf(error)}`),
    );
  if (saved.length === 0) return { problems };
  await using stack = new AsyncDisposableStack();
  const session = stack.use(await openSession(site, repository, site.signal));
  const list = path.join(temporaryIn(backupPaths(site.config()).scratch, stack), 'files');
  await writeFile(
    list,
    distinct(saved.flatMap(({ blobs }) => blobs)).map(({ digest }) => `${hexOf(digest)}\n`),
  );
  const { folder } = repository;
  if (folder !== '') await createRepository(session, repository.password);
  // The list of files changes, so restic must find the previous snapshot by its tag.
  const group = [`--host=${site.credentials().clusterId}`, '--tag=images', '--group-by=host,tags'];
  const words = ['backup', '--json', '--no-scan', ...group, `--files-from-verbatim=${list}`];
  const summary = summaryOf(
    await despiteRepairs((more) => runRestic(session, [...words, ...more], images.blobs.directory)),
  );
  return { problems, images: [{ ...summary, folder, names: saved.map(({ name }) => name) }] };
}
