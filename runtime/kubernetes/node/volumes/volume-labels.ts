/**
 * A label says whose data a volume has, so that the volume outlives its node and its cluster. The label of
 * `claims/NAME` is the file `labels/claims/NAME` on the same disk, where no pod can change it.
 */

import path from 'node:path';
import * as z from 'zod';
import { readCheckedJson } from '../../../base/files/checked-json.ts';
import { makeDirectoryDurably, readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { rmSync } from '../../../base/host/files.ts';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { annotationOf } from '../../api/objects/object-state.ts';
import { leftoverKinds, leftoverOf } from '../../controllers/volumes/copy-marks.ts';
import { claimOf, volumeSpecOf } from '../../controllers/volumes/find-volume.ts';
import { limitAnnotation } from '../../controllers/volumes/local-state.ts';
import { recordOf } from '../../controllers/volumes/replicated-class.ts';

const objectName = z.string().regex(/^[a-z0-9][a-z0-9.-]*$/);

/** Enough to create the PersistentVolume again. */
export const factsSchema = z.object({
  name: objectName,
  claim: z.object({ namespace: objectName, name: objectName }).nullable(),
  storageClass: z.string(),
  capacity: z.string(),
  accessModes: z.array(z.string()),
  mountOptions: z.array(z.string()),
  reclaimPolicy: z.string(),
  hasSizeLimit: z.boolean(),
  /** Whether a replicated volume may have no file system yet. */
  mayBeBlank: z.boolean(),
  /** Set if nobody has asked to keep the files. */
  leftover: z.enum(leftoverKinds).optional(),
});

/** Orders the labels of one claim without a clock. */
export const rankSchema = z.object({
  /** The UID of the namespace `kube-system`. A recovered or restored cluster has the same. */
  lineage: z.string(),
  /** How many earlier clusters have handed volumes down to this lineage. */
  generation: z.number().optional(),
  /** A revision of the datastore at which the label was true. */
  revision: z.number().optional(),
});

const labelSchema = rankSchema.extend({
  volume: factsSchema,
  clusterName: z.string(),
  node: z.string(),
  /** `released`: its claim is gone. `superseded`: its volume went on with other files. */
  state: z.enum(['claimed', 'released', 'superseded']),
});

export type VolumeFacts = z.infer<typeof factsSchema>;
export type VolumeLabel = z.infer<typeof labelSchema>;

export const labelRecord = defineRecord({
  title: 'the label of a volume',
  place: { file: 'pods/labels/FOLDER/VOLUME' },
  version: 1,
  schema: labelSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function factsOf(volume: ApiObject): VolumeFacts {
  const spec = volumeSpecOf(volume);
  const { namespace, name } = claimOf(volume) ?? {};
  const leftover = leftoverOf(volume);
  return {
    name: volume.metadata.name ?? '',
    claim: namespace && name ? { namespace, name } : null,
    storageClass: spec.storageClassName ?? '',
    capacity: spec.capacity?.storage ?? '',
    accessModes: [...(spec.accessModes ?? [])],
    mountOptions: [...(spec.mountOptions ?? [])],
    reclaimPolicy: spec.persistentVolumeReclaimPolicy ?? 'Retain',
    hasSizeLimit: annotationOf(volume, limitAnnotation) === 'enforced',
    mayBeBlank: (recordOf(volume)?.phase ?? 'formatted') !== 'formatted',
    ...(leftover && { leftover }),
  };
}

/** Returns null for a volume without a label. */
export function readLabel(dataPath: string): VolumeLabel | null {
  return readCheckedJson(labelFile(dataPath), labelRecord);
}

/** Writes nothing if the label is right already. */
export function writeLabel(dataPath: string, label: VolumeLabel): void {
  const [file, text] = [labelFile(dataPath), labelRecord.encode(labelSchema.parse(label))];
  if (readTextIfPresent(file) === text) return;
  makeDirectoryDurably(path.dirname(file));
  writeFileDurably(file, text);
}

/** Keeps a new cluster from giving the data to a claim of the same name. */
export function releaseLabel(dataPath: string): void {
  const label = readLabel(dataPath);
  if (label?.state === 'claimed') writeLabel(dataPath, { ...label, state: 'released' });
}

export function removeLabel(dataPath: string): void {
  rmSync(labelFile(dataPath), { force: true });
}

function labelFile(dataPath: string): string {
  return path.join(dataPath, '../../labels', ...dataPath.split(path.sep).slice(-2));
}
