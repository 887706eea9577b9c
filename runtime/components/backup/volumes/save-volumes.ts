/**
 * Has the nodes back up their volumes and the loaded images. If one group fails, the others are still saved.
 */

import { messageOf } from '../../../base/message-of.ts';
import { joinManifests, type Manifest } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { callNode } from '../../runner/node-calls.ts';
import { saveImages } from '../images/save-images.ts';
import { requireQuorum, type Site } from '../site.ts';
import { omit, planVolumes } from './plan-volumes.ts';
import type { SaveJob } from './save-group.ts';

/** Groups take turns, so that two replicas of an application are never frozen together. */
export async function saveVolumes(
  site: Site,
  repositoryOf: (group: number) => Repository,
  signal: AbortSignal,
  onGroup: (claims: string) => void = () => {},
): Promise<Manifest> {
  const { client, members } = site;
  requireQuorum(site);
  const { groups, leftOut } = planVolumes({
    claims: (await client.list({ ...resources.persistentVolumeClaims, namespace: '' })).items,
    volumes: (await client.list({ ...resources.persistentVolumes, namespace: '' })).items,
    pods: (await client.list({ ...resources.pods, namespace: '' })).items,
    isOnline: members.isOnline,
  });
  const parts: Partial<Manifest>[] = [{ leftOut }];
  if (site.config().datastore.etcd !== undefined)
    parts.push({
      problems: [
        'the Kubernetes objects are missing: they are in an external etcd, which needs its own backup',
      ],
    });
  for (const [index, { node, claims }] of groups.entries()) {
    onGroup(claims.map(keyOf).join(', '));
    const job: SaveJob = { repository: repositoryOf(index), claims };
    try {
      parts.push(await callNode<Manifest>(site, node, 'backup.save', job, signal));
    } catch (error) {
      signal.throwIfAborted();
      parts.push({ leftOut: claims.map((claim) => omit(claim, 'failed', messageOf(error))) });
    }
  }
  parts.push(await saveImages(site, repositoryOf(groups.length), signal, () => onGroup('images')));
  return joinManifests(parts);
}
