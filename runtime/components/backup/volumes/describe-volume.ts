/** Collects the facts about a claim that its restore needs. */

import { askHelper } from '../../../base/helper.ts';
import type { ApiObject, ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { reboundAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { volumeRefOf } from '../claims.ts';
import type { BackupContext } from '../site.ts';
import { isRetained } from './plan-volumes.ts';
import { readWritingImages } from './writing-images.ts';

/** On a PersistentVolume that a privileged pod has used, and that so may have attributes `trusted.*`. */
export const privilegedAnnotation = 'trivet/privileged-files';

/** The name is unique in the cluster, because restic finds the previous snapshot by its paths. */
export function directoryOf({ metadata: { namespace, name, uid = '' } }: ApiObject): string {
  const readable = `${namespace}.${name}`;
  return readable.length > 253 ? uid : readable;
}

export async function describeClaim(site: BackupContext, claim: ClaimObject) {
  const { namespace = '', name = '', uid = '', labels = {} } = claim.metadata;
  const volume = await site.client.get(volumeRefOf(claim));
  return {
    namespace,
    name,
    uid,
    labels,
    directory: directoryOf(claim),
    storageClassName: claim.spec?.storageClassName ?? '',
    accessModes: [...(claim.spec?.accessModes ?? [])],
    size: claim.spec?.resources?.requests?.storage ?? '',
    writers: await readWritingImages(site.client, { namespace, name }),
    node: site.nodeName() ?? '',
    isRetained: isRetained(volume),
    wasRestored: annotationOf(claim, reboundAnnotation) === 'restore',
    isPrivileged: annotationOf(volume, privilegedAnnotation) !== '' || (await markPrivileged(site, claim)),
  };
}

/** The mark stays, because the pod may not run during the next backup. */
async function markPrivileged({ client }: BackupContext, claim: ClaimObject): Promise<boolean> {
  const { namespace = '', name = '' } = claim.metadata;
  const { items } = await client.list({ ...resources.pods, namespace });
  const isPrivileged = items
    .filter((pod) => claimsOf(pod).includes(name))
    .flatMap(({ spec }) => [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])])
    .some(
      ({ securityContext: rights }) =>
        rights?.privileged || rights?.capabilities?.add?.some((one) => /^(ALL|(CAP_)?SYS_ADMIN)$/i.test(one)),
    );
  if (isPrivileged) await annotate(client, volumeRefOf(claim), { [privilegedAnnotation]: 'true' });
  return isPrivileged;
}

export async function measureFiles({ config }: BackupContext, path: string) {
  const { bytes = 0, files = 0 } = await askHelper(
    { operation: 'measure', path },
    config().containers.helper,
  );
  return { bytes, files };
}
