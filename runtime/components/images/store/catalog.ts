/** Follows the records of the site's images. A file has the loaded ones for a start without a quorum. */

import * as z from 'zod';
import { RecordFile } from '../../../base/files/record-file.ts';
import { randomFraction } from '../../../base/host/random.ts';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import {
  type Informer,
  type InformerOptions,
  openInformer,
} from '../../../kubernetes/client/machinery/informer.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import {
  allRecords,
  loadedRecords,
  recordIn,
  recordObject,
  recordRef,
  recordSchema,
  type SiteImage,
} from './record.ts';

export const loadedImagesRecord = defineRecord({
  title: 'this machine’s list of loaded images',
  place: { file: 'site-images.json' },
  version: 1,
  schema: z.array(recordSchema),
  empty: null,
  whenDamaged: 'useEmpty',
});

export class Catalog {
  readonly informer: Informer;
  readonly #client: ApiClient;
  readonly #file: RecordFile<SiteImage[]>;
  /** By the name of the ConfigMap. */
  readonly #records = new Map<string, SiteImage | null>();

  constructor(file: string, options: Omit<InformerOptions, 'of' | 'random'>) {
    this.#client = options.client;
    this.#file = new RecordFile(file, loadedImagesRecord);
    this.informer = openInformer({ ...options, of: allRecords, random: randomFraction });
    this.informer.listen(({ old, next }) => {
      if (next === null) this.#records.delete(old?.metadata.name ?? '');
      else this.#records.set(next.metadata.name ?? '', recordIn(next));
    });
  }

  /** The records as this node last saw them. */
  known(): readonly SiteImage[] {
    if (!this.informer.hasSynced()) return this.#file.value ?? [];
    return [...this.#records.values()].filter((image) => image !== null);
  }

  async save(): Promise<void> {
    const loaded = this.known().filter(({ pulled }) => !pulled);
    if (loaded.length > 0 || this.#file.value !== null) await this.#file.write(loaded);
  }

  /** Unlike `known`, it includes every finished write. */
  async readLoaded(): Promise<readonly SiteImage[]> {
    const { items } = await this.#client.list(loadedRecords);
    return items.flatMap((item) => recordIn(item) ?? []).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async put(image: SiteImage): Promise<void> {
    await this.#client.patch(recordRef(image), { kind: 'apply', force: true, body: recordObject(image) });
  }

  async remove(image: SiteImage): Promise<void> {
    await perform(this.#client, { kind: 'remove', ref: recordRef(image) });
  }
}
