/** Decides which of two disks has the newer volume for a claim of a new cluster. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { claimOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { withAnnotations } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { rankSchema, type VolumeLabel } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { offeredAnnotation } from './volume-objects.ts';

type Rank = Pick<VolumeLabel, 'lineage' | 'generation' | 'revision'>;

/** Has the rank of the label from which the volume was offered. */
export const rankRecord = defineRecord({
  title: 'the rank of an offered volume',
  place: { annotation: 'PersistentVolume trivet.local/rank' },
  version: 1,
  schema: rankSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function isNewer(one: Rank, other: Rank): boolean {
  const field = one.lineage === other.lineage ? 'revision' : 'generation';
  return (one[field] ?? 0) > (other[field] ?? 0);
}

export function withRank(volume: ApiObject, rank: Rank): ApiObject {
  return withAnnotations(volume, entryFor(rankRecord, rankSchema.parse(rank)));
}

export function rankOf(volume: ApiObject): Rank | null {
  return decodeFromOrNull(volume, rankRecord);
}

/** Whether a node has reserved the volume, and no claim has taken it yet. */
export function isOpenOffer(volume: ApiObject): boolean {
  return annotationOf(volume, offeredAnnotation) !== '' && !claimOf(volume)?.uid;
}

export function outranks(rank: Rank | null, volume: ApiObject): boolean {
  const other = rankOf(volume);
  return rank !== null && other !== null && isNewer(rank, other);
}

/** A cluster comes after all clusters whose volumes it has seen. */
export function generationOf(lineage: string, seen: readonly (Rank | null)[]): number {
  return Math.max(
    0,
    ...seen.map((one) => (one ? (one.generation ?? 0) + Number(one.lineage !== lineage) : 0)),
  );
}

/** The revision rises only with the label's content and at a node's start, which saves writes. */
export function withRevision(label: VolumeLabel, old: VolumeLabel | null, volume: ApiObject): VolumeLabel {
  const isSame = isDeepStrictEqual({ ...old, revision: 0 }, { ...label, revision: 0 });
  const changed = isSame ? old?.revision : Number(volume.metadata.resourceVersion);
  return { ...label, revision: Math.max(label.revision ?? 0, changed ?? 0) };
}
