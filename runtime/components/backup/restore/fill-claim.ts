import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { restoreAnnotation, restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { setPolicy, volumeRefOf } from '../claims.ts';
import type { BackupContext } from '../site.ts';
import { fillVolume } from './fill-volume.ts';
import type { Order } from './orders.ts';

export async function fillClaim(site: BackupContext, order: Order): Promise<void> {
  const { client } = site;
  const { id, namespace, name, source } = order;
  const ref = refIn(resources.persistentVolumeClaims, { namespace, name });
  const claim = await client.get(ref);
  // A repeated order must not touch files that a pod uses by now.
  if (restoreIdOf(claim) !== id) return;
  if (source.isRetained) await setPolicy(client, volumeRefOf(claim), 'Retain');
  await fillVolume(site, claim, order);
  const path = `/metadata/annotations/${restoreAnnotation.replace('/', '~1')}`;
  await client.patch(ref, {
    kind: 'json',
    body: [
      { op: 'test', path, value: id },
      { op: 'remove', path },
    ],
  });
  site.log.info({ claim: `${namespace}/${name}` }, 'a PVC was restored');
}
