/** Answers `trivet volumes revert`. The claims get copies of their snapshots, so the snapshots stay. */

import type { ValidParams } from '../../../admin/methods.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import {
  cloneSourceOf,
  snapshotSetLabel,
  snapshotSetOf,
  snapshotTimeOf,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { isConfirmed } from '../../volumes/disks/requests.ts';
import { refusal, requireRestartable } from '../claims.ts';
import { type Caller, replaceVolumes } from '../replace/replace-volumes.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import { isManaged, nodeOf } from '../volumes/plan-volumes.ts';
import { type CopyWish, planCopies, requireBound } from './plan-copies.ts';

export async function revertCommand(
  site: BackupContext,
  { snapshot, confirm }: ValidParams<'volumes.revert'>,
  caller: Caller,
) {
  requireQuorum(site);
  const { claim: named } = await requireBound(site, snapshot.join('/'));
  const time = snapshotTimeOf(named);
  if (time === '') throw refusal(`${keyOf(named)} is no snapshot: "trivet volumes" lists them.`);
  const wishes = await readWishes(site, snapshot[0], snapshotSetOf(named));
  const { id, items, repository } = await planCopies(site, wishes);
  const claims = wishes.map(({ target }) => keyOf(target));
  const cluster = site.config().cluster.name;
  if (!isConfirmed(cluster, confirm || null))
    throw refusal(
      `this would restart the pods of ${claims.join(', ')} with the files of ${time}. The present files would stay as released volumes. If a release has changed the data since, use "trivet update rollback --with-data". To go on: --confirm ${cluster}`,
    );
  caller.emit({ text: `Reverting ${claims.join(', ')} to ${time}. This continues if you leave.` });
  return { claims, notes: await replaceVolumes(site, { id, kind: 'revert', items }, repository, caller) };
}

async function readWishes(site: BackupContext, namespace: string, setId: string): Promise<CopyWish[]> {
  const labelSelector = `${snapshotSetLabel}=${setId}`;
  const { items } = await site.client.list({ ...resources.persistentVolumeClaims, namespace, labelSelector });
  const wishes: CopyWish[] = [];
  for (const snapshot of items.filter(snapshotTimeOf)) {
    const key = `${namespace}/${cloneSourceOf(snapshot)}`;
    const { claim, volume } = await requireBound(site, key).catch(() => {
      throw refusal(
        `${key} has no volume: create a new PVC with ${snapshot.metadata.name} as its dataSource.`,
      );
    });
    if (!isManaged(volume)) throw refusal(`Trivet has not created the volume of ${key}.`);
    await requireRestartable(site, claim);
    const source = await requireBound(site, keyOf(snapshot));
    // A replicated volume is written where its snapshot is, because its pods follow it.
    const node =
      recordOf(volume) && recordOf(source.volume) ? undefined : nodeOf(volume, site.members.isOnline);
    wishes.push({ source, target: claim, node });
  }
  return wishes;
}
