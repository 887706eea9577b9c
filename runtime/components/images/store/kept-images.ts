/** Lists the copies of system images that this node keeps by itself, and the names that the cluster wants. */

import * as z from 'zod';
import { RecordFile } from '../../../base/files/record-file.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { recordSchema, type SiteImage } from './record.ts';

const fileSchema = z.object({ images: z.array(recordSchema), wanted: z.array(z.string()).nullable() });

export const keptImagesRecord = defineRecord({
  title: 'the copies of system images',
  place: { file: 'system-images.json' },
  version: 1,
  schema: fileSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export class KeptImages {
  readonly #file: RecordFile<z.infer<typeof fileSchema>>;

  constructor(file: string) {
    this.#file = new RecordFile(file, keptImagesRecord);
  }

  images(): readonly SiteImage[] {
    return this.#file.value?.images ?? [];
  }

  /** Null until the cluster has named them for the first time. */
  wanted(): string[] | null {
    return this.#file.value?.wanted ?? null;
  }

  add(copy: SiteImage): Promise<void> {
    const others = this.images().filter(({ name }) => name !== copy.name);
    return this.#file.write({ images: [...others, copy], wanted: this.wanted() });
  }

  change(wanted: readonly string[], removed: readonly string[]): Promise<void> {
    return this.#file.write({
      images: this.images().filter(({ name }) => !removed.includes(name)),
      wanted: [...wanted],
    });
  }
}
