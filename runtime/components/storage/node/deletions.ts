/**
 * Records which replicated volumes were deleted with the policy `Delete`, so that a node that was offline can
 * tell a deleted volume from a missing one. Each node that sees a deletion records it.
 */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFrom, entryFor, writeIfUnchanged } from '../../../kubernetes/client/object-records.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { volumeSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { maxVolumes } from '../volume-object.ts';

const deletionsRef = { ...resources.configMaps, namespace: 'kube-system', name: 'trivet-deleted-volumes' };

/** `current` has the ids of the copies that had all writes. */
const deletionsSchema = z.array(z.object({ uid: z.string(), current: z.array(z.number()) }));
export type Deletion = z.infer<typeof deletionsSchema>[number];

export const deletionsRecord = defineRecord({
  title: 'the list of deleted volumes',
  place: { configMap: `${deletionsRef.name}/deletions` },
  version: 1,
  schema: deletionsSchema.readonly(),
  empty: [],
  // The copies of a forgotten deletion wait for an operator.
  whenDamaged: 'useEmpty',
});

export class Deletions {
  readonly #client: ApiClient;
  #unsaved: readonly Deletion[] = [];

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** @param volume the last state of an object that has left the API */
  see(volume: ApiObject): void {
    const record = recordOf(volume);
    if (record === null || volume.metadata.deletionTimestamp === undefined) return;
    if (volumeSpecOf(volume).persistentVolumeReclaimPolicy !== 'Delete') return;
    const current = record.copies.flatMap(({ id, state }) => (state === 'current' ? id : []));
    this.#unsaved = [...this.#unsaved, { uid: volume.metadata.uid ?? '', current }];
  }

  /** Keeps the last `maxVolumes` deletions. The copies of older ones wait for an operator. */
  async save(): Promise<void> {
    const unsaved = this.#unsaved;
    if (unsaved.length === 0) return;
    const stored = await this.#client.find(deletionsRef);
    const known = decodeFrom(stored, deletionsRecord);
    const added = unsaved.filter(({ uid }) => !known.some((one) => one.uid === uid));
    const data = entryFor(deletionsRecord, [...known, ...added].slice(-maxVolumes));
    if (added.length > 0) await writeIfUnchanged(this.#client, deletionsRef, stored, data);
    this.#unsaved = this.#unsaved.slice(unsaved.length);
  }

  /** Includes unsaved deletions, because a full datastore must not keep a disk full. */
  async find(uid: string): Promise<Deletion | undefined> {
    const all = [...this.#unsaved, ...decodeFrom(await this.#client.find(deletionsRef), deletionsRecord)];
    return all.find((one) => one.uid === uid);
  }
}
