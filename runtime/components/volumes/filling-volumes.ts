/** Finds the PVCs of this node's pods that are nearly full. `DiskFull` covers a disk that they share. */

import type { Clock } from '../../base/clock.ts';
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import type { Store } from '../../datastore/store.ts';
import type { ClaimObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { mebibytes } from '../../kubernetes/node/pressure/shortage.ts';
import type { StatsSources } from '../../kubernetes/node/stats/pod-records.ts';
import { StorageUse } from '../../kubernetes/node/stats/storage-use.ts';
import { isWatched } from '../problems/application-problems.ts';
import { readObjects, type StoredObjects } from '../site-copy/stored-objects.ts';
import { sizeOf } from './describe-volumes.ts';
import { fillingShare, type Room, roomOf } from './volume-room.ts';

const criticalShare = 0.98;

export function fillingFinder(store: Pick<Store, 'range'>, clock: Clock) {
  const storage = new StorageUse(clock);
  let claims: StoredObjects | null = null;
  return async (sources: StatsSources): Promise<readonly Problem[]> => {
    claims = await readObjects(store, 'persistentvolumeclaims/', claims);
    const sizes = new Map([...claims.values()].map((one) => [keyOf(one), sizeOf(one as ClaimObject)]));
    const found = new Map<string, Problem>();
    for (const { pod } of sources.records.running().filter(({ pod }) => isWatched(pod)))
      for (const { name, persistentVolumeClaim: claim } of pod.spec?.volumes ?? []) {
        const key = `${pod.metadata?.namespace}/${claim?.claimName}`;
        const [size, provided] = [claim && sizes.get(key), sources.volumesOf(pod).get(name)];
        if (!size?.sizeBytes || !provided || provided.isReadOnly) continue;
        const minBytes = size.isUnlimited ? Infinity : fillingShare * size.sizeBytes;
        const stats = await storage.ofLargeVolume(sources, provided, minBytes, size.sizeBytes);
        const room = stats && roomOf(stats, size);
        if (room && !room.isOfDisk && room.share >= fillingShare) found.set(key, problemFor(key, room));
      }
    return [...found.values()];
  };
}

function problemFor(key: string, { share, freeBytes }: Room): Problem {
  const [namespace = '', name] = key.split('/');
  return problemOf('VolumeFilling', `PersistentVolumeClaim ${key}`, {
    namespace,
    severity: share >= criticalShare ? 'critical' : 'warning',
    title: `The PVC ${key} is ${Math.min(100, Math.floor(100 * share))}% full.`,
    advice: `It has ${mebibytes(freeBytes)} left. Delete files in it, or raise its request for storage.`,
    command: `kubectl -n ${namespace} describe pvc ${name}`,
  });
}
