/** Restores the files of a claim on this node. After a power cut, the same job completes the work. */
import { repositorySchema } from '../../../cluster/backup/repository.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { restoreAnnotation, restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { openSession } from '../restic/session.ts';
import { startVolumeContainer } from '../restic/volume-container.ts';
import type { Site } from '../site.ts';
import { openVolume, requireNode } from '../volumes/open-volume.ts';
import { accessRef, type Order } from './orders.ts';

export async function fillClaim(site: Site, order: Order, signal: AbortSignal): Promise<void> {
  const { client } = site;
  const { id, namespace, name, address, source } = order;
  const ref = refIn(resources.persistentVolumeClaims, { namespace, name });
  const claim = await client.get(ref);
  // A repeated order must not touch files that a pod uses by now.
  if (restoreIdOf(claim) !== id) return;
  const access = Buffer.from(stringAt(await client.find(accessRef(id)), 'data', 'repository'), 'base64');
  const repository = repositorySchema.parse({
    ...JSON.parse(String(access) || '{}'),
    address,
    folder: source.folder,
  });
  await using stack = new AsyncDisposableStack();
  const { engine } = requireNode(site).localPods();
  const session = stack.use(await openSession(site, repository, signal));
  const directories = new Map([[source.directory, await openVolume(site, claim, stack)]]);
  const { restic, sync } = stack.use(await startVolumeContainer(engine, session, directories, 'write'));
  // Without a lock, a key that can only read is enough, and a stale lock is no obstacle.
  await restic([
    'restore',
    `${source.snapshot}:/volumes`,
    `--include=/${source.directory}`,
    '--target=/volumes',
    '--delete',
    '--sparse',
    '--no-lock',
  ]);
  await sync();
  const path = `/metadata/annotations/${restoreAnnotation.replace('/', '~1')}`;
  await client.patch(ref, {
    kind: 'json',
    body: [
      { op: 'test', path, value: id },
      { op: 'remove', path },
    ],
  });
  site.log.info({ claim: `${namespace}/${name}` }, 'a claim was restored');
}
