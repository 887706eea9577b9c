/** Names the volumes that reverts and rollbacks have left behind, because they can fill a disk. Pure. */
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import type { VolumeObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { holderOf } from '../../kubernetes/controllers/volumes/find-volume.ts';
import { provisionerAnnotation } from '../../kubernetes/controllers/volumes/local-class.ts';

/** Further volumes are only counted. */
const maxNamed = 3;

export function noticeReleased(volumes: readonly VolumeObject[]): readonly Problem[] {
  const claims = volumes
    .filter(
      (one) =>
        one.spec?.persistentVolumeReclaimPolicy === 'Retain' &&
        /^trivet\b/.test(one.metadata.annotations?.[provisionerAnnotation] ?? ''),
    )
    .map(holderOf)
    .flatMap((holder) => (holder?.state === 'released' ? `${holder.namespace}/${holder.name}` : []));
  if (claims.length === 0) return [];
  const names = [...new Set(claims)].sort();
  const listed = names.slice(0, maxNamed).join(', ') + (names.length > maxNamed ? ' and others' : '');
  const count = claims.length === 1 ? 'A released volume keeps' : `${claims.length} released volumes keep`;
  return [
    problemOf('VolumesReleased', 'Volumes', {
      title: `${count} earlier data of ${listed} on the disks.`,
      advice: 'When you no longer need it, free the room with "trivet volumes erase".',
    }),
  ];
}
