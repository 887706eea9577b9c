/**
 * Remembers which image each name last stood for, so that a replaced pod can start without its registry.
 * Each namespace has its own entries, because `imagePullPolicy: Always` also keeps pods from using an image
 * that was pulled with the credentials of another namespace.
 */

import * as z from 'zod';
import { RecordFile } from '../../../base/files/record-file.ts';
import { defineRecord } from '../../../base/records/record.ts';

const schema = z.array(z.object({ namespace: z.string(), name: z.string(), id: z.string() }));
/** Above this number, the oldest entries are forgotten. */
const maxEntries = 500;

export const lastImagesRecord = defineRecord({
  title: 'the last image of each name',
  place: { file: 'last-images.json' },
  version: 1,
  schema: schema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export class LastImages {
  readonly #file: RecordFile<z.infer<typeof schema>>;

  constructor(file: string) {
    this.#file = new RecordFile(file, lastImagesRecord);
  }

  /** Returns '' if no pod of the namespace has used this name. */
  idOf(namespace: string, name: string): string {
    return this.#file.value?.find((one) => one.namespace === namespace && one.name === name)?.id ?? '';
  }

  /** Never rejects, because a full disk must not keep a container from starting. */
  async record(namespace: string, name: string, id: string): Promise<void> {
    const before = this.#file.value ?? [];
    const others = before.filter((one) => one.namespace !== namespace || one.name !== name);
    const next = this.idOf(namespace, name) === id ? before : [...others, { namespace, name, id }];
    await this.#file.write(next.slice(-maxEntries)).catch(() => {});
  }
}
