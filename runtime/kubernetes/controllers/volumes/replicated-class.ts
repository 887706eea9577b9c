/**
 * The StorageClass `replicated` of the addon `storage`, and the record that each of its PersistentVolumes
 * carries. `components/storage/arbiter.ts` has the rules by which a record changes.
 */
import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { replicationAnnotation } from '../../api/objects/replication-annotation.ts';
import { decodeFromOrNull } from '../../client/object-records.ts';

export const replicatedProvisioner = 'trivet.local/replicated';

export const replicatedClass: ApiObject = {
  kind: 'StorageClass',
  apiVersion: 'storage.k8s.io/v1',
  metadata: { name: 'replicated' },
  provisioner: replicatedProvisioner,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
};

export interface Copy {
  /** Counts from 1 in each volume. A replacement has a new number, also on the same node. */
  readonly id: number;
  readonly node: string;
  /**
   * `new`: its files do not exist yet. `current`: it has every acknowledged write. `outdated`: it has an
   * earlier state of the volume. `partial`: it is receiving data, and is useless alone.
   */
  readonly state: 'new' | 'current' | 'outdated' | 'partial';
  /** The size of its file. */
  readonly bytes: number;
  /** How much a partial copy has received; null while it receives nothing. */
  readonly percent: number | null;
  /** Why its node cannot use it, as a clause; otherwise ''. */
  readonly problem: string;
}

export interface VolumeRecord {
  /** Grows with each change. */
  readonly revision: number;
  /** The cluster and the object in which the record was made. Anywhere else, it may be outdated. */
  readonly origin: string;
  /** The number of the DRBD device. It also gives the port. */
  readonly minor: number;
  /** Grows when a writer is deposed. Only copies that know the same generation can connect. */
  readonly generation: number;
  /** The generation that the last `trivet volumes accept` began. */
  readonly acceptedGeneration?: number;
  readonly copies: readonly Copy[];
  /** The id of a current copy that the leader wants to replace. The other copy must first outdate it. */
  readonly dismissed?: number | undefined;
  /** A replaced copy. Its node keeps it until the replacement is complete. */
  readonly retired: Copy | null;
  /** The only node that may mount the volume. */
  readonly writer: string | null;
  /** Whether the writer is offline, and its pods were evicted. */
  readonly isRecalled: boolean;
  /** `blank`: it never had a writer, and new copies need no data. `opened`: it may lack a file system. */
  readonly phase: 'blank' | 'opened' | 'formatted';
  readonly wantedBytes: number;
  readonly fileSystemBytes: number;
  readonly damage?: Damage | undefined;
  readonly comparison?: Comparison | undefined;
  /**
   * The stages of a fast failover. `wanted`: the pods ask for it. `armed`: the writer has promised to kill
   * them as soon as it has neither peer nor quorum. `due`: the writer's node is lost.
   */
  readonly takeover?: 'wanted' | 'armed' | 'due' | undefined;
}

/** A damaged copy, and what happens to it. `components/storage/damage.ts` has the rules. */
export interface Damage {
  /** The id of the copy. */
  readonly copy: number;
  /**
   * - `overwrite`: the other copy is right, and this one gets its data.
   * - `repair`: it is repaired while it is disconnected.
   * - `salvage`: the same, and an operator has accepted that files lose their names.
   * - `yield`: the other copy has all acknowledged writes, and takes over when its machine is there.
   *
   * In the other states, both copies stay as they are until an operator chooses one:
   * - `otherIsOlder`: the other copy lacks writes.
   * - `bothDamaged`: the other copy has other damage.
   * - `repairFailed`: the repair has not brought the volume's folder back.
   */
  readonly state:
    | 'overwrite'
    | 'repair'
    | 'salvage'
    | 'yield'
    | 'otherIsOlder'
    | 'bothDamaged'
    | 'repairFailed';
}

/** The comparison of the copies, block by block. */
export interface Comparison {
  /** The ids of the copies that it is about. */
  readonly pair: string;
  /** When the last one ended, in milliseconds since 1970; null before the first. */
  readonly endedAt: number | null;
  /** How many blocks differed then. */
  readonly differing: number;
  /** Whether the file systems of both copies were checked since. */
  readonly isChecked: boolean;
  /** The first block that is left, and the differing ones before it; null while no comparison runs. */
  readonly progress: { readonly next: number; readonly differing: number } | null;
}

/** Only its outline is checked, because a volume without this record does not count as replicated. */
export const replicationRecord = defineRecord({
  title: 'the copies of a replicated volume',
  place: { annotation: `PersistentVolume ${replicationAnnotation}` },
  version: 1,
  schema: z.custom<VolumeRecord>((record) => Array.isArray((record as VolumeRecord | null)?.copies)),
  empty: null,
  whenDamaged: 'useEmpty',
});

/** The addon's judgement of a volume, as JSON. Unlike the record, it decides nothing. */
export const healthAnnotation = 'trivet.local/health';

const healthSchema = z.object({
  /** `degraded`: it works, but has no second usable copy. `unavailable`: no pod can start with it. */
  state: z.enum(['healthy', 'syncing', 'degraded', 'unavailable']),
  /** The problem and its remedy, in full sentences; '' for a healthy volume. */
  sentence: z.string(),
});
export type VolumeHealth = Readonly<z.infer<typeof healthSchema>>;
export type ReplicationState = VolumeHealth['state'];

export const volumeHealthRecord = defineRecord({
  title: 'the health of a replicated volume',
  place: { annotation: `PersistentVolume ${healthAnnotation}` },
  version: 1,
  schema: healthSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** Returns null if the volume is not replicated. */
export function recordOf(volume: ApiObject | null): VolumeRecord | null {
  return decodeFromOrNull(volume, replicationRecord);
}

/** Returns null if the volume is not replicated. */
export function replicationOf(
  volume: ApiObject | null,
): (VolumeHealth & Pick<VolumeRecord, 'writer' | 'copies'>) | null {
  const record = recordOf(volume);
  if (record === null) return null;
  const health = decodeFromOrNull(volume, volumeHealthRecord);
  const { writer, copies } = record;
  return { state: health?.state ?? 'syncing', sentence: health?.sentence ?? '', writer, copies };
}
