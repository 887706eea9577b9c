/**
 * Has the nodes back up their volumes and the loaded images. If one group fails, the others are still saved.
 */

import { messageOf } from '../../../base/message-of.ts';
import { joinManifests, type Manifest } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { readAppliedReleases } from '../../manifests/state/applied-releases.ts';
import type { SaveJob } from '../calls.ts';
import { backupCalls } from '../calls.ts';
import { saveImages } from '../images/save-images.ts';
import { findClass } from '../restore/plan-size.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import type { VolumeGroup } from './plan-volumes.ts';
import { omit, planVolumes } from './plan-volumes.ts';

export interface SaveListeners {
  readonly onGroup?: (claims: string) => void;
  /** Called before the first command of a pod runs, with all that is saved by then. */
  readonly beforeHooks?: (saved: Manifest) => Promise<unknown>;
}

/** Groups take turns, so that two replicas of an application are never frozen together. */
export async function saveVolumes(
  site: BackupContext,
  repositoryOf: (group: number) => Repository,
  signal: AbortSignal,
  { onGroup = () => {}, beforeHooks }: SaveListeners,
): Promise<Manifest> {
  const { client, members } = site;
  requireQuorum(site);
  const { groups, leftOut, notes } = planVolumes({
    claims: (await client.list({ ...resources.persistentVolumeClaims, namespace: '' })).items,
    volumes: (await client.list({ ...resources.persistentVolumes, namespace: '' })).items,
    pods: (await client.list({ ...resources.pods, namespace: '' })).items,
    isOnline: members.isOnline,
  });
  const parts: Partial<Manifest>[] = [{ leftOut, notes }];
  if (site.config().datastore.etcd !== undefined)
    parts.push({
      problems: [
        'the Kubernetes objects are missing: they are in an external etcd, which needs its own backup',
      ],
    });
  const limit = addonSettings(site.config(), 'backup').hookSeconds;
  const budgets = new Map<string | undefined, number | undefined>();
  const save = async (group: (typeof groups)[number]): Promise<void> => {
    const { node, claims } = group;
    const namespace = claims[0]?.metadata.namespace;
    const hookSeconds = budgets.get(namespace) ?? limit;
    const job: SaveJob = { repository: repositoryOf(groups.indexOf(group)), claims, hookSeconds };
    onGroup(claims.map(keyOf).join(', '));
    try {
      const saved = await backupCalls.send(site, node, 'backup.save', job, signal);
      budgets.set(namespace, saved.hookSeconds);
      parts.push(saved);
    } catch (error) {
      signal.throwIfAborted();
      parts.push(failed(group, messageOf(error)));
    }
  };
  const { plain = [], hooked = [] } = Object.groupBy(groups, ({ hookSeconds }) =>
    hookSeconds > 0 ? 'hooked' : 'plain',
  );
  for (const group of plain) await save(group);
  parts.push(await saveImages(site, repositoryOf(groups.length), signal, () => onGroup('images')));
  const waiting = hooked.map((group) => failed(group, 'the commands of its pod had not ended'));
  const manifestWith = async (...more: Partial<Manifest>[]): Promise<Manifest> => ({
    ...joinManifests([...parts, ...more]),
    releases: await readAppliedReleases(client),
  });
  if (waiting.length > 0) await beforeHooks?.(await manifestWith(...waiting));
  for (const group of hooked) await save(group);
  return await manifestWith({ notes: await noteMissingClasses(site, groups) });
}

async function noteMissingClasses(
  { client }: BackupContext,
  groups: readonly VolumeGroup[],
): Promise<string[]> {
  const { items } = await client.list({ ...resources.storageClasses, namespace: '' });
  return groups
    .flatMap(({ claims }) => claims)
    .filter((claim) => findClass(items, claim.spec?.storageClassName ?? '') === null)
    .map(
      (claim) =>
        `the StorageClass of ${keyOf(claim)} makes no volumes now, so a site’s restore gives it the class local`,
    );
}

function failed({ claims }: VolumeGroup, reason: string): Partial<Manifest> {
  return { leftOut: claims.map((claim) => omit(claim, 'failed', reason)) };
}
