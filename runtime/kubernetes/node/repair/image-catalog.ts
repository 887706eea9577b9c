/** Keeps a record of each pulled image outside of containerd's data, one file for each. */

import { existsSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { diskDirectory, isDiskMounted, readDiskRecords } from '../../../base/files/disk-records.ts';
import { makeDirectoryDurably } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { RecordFile } from '../../../base/files/record-file.ts';
import type { ContainerdApi } from '../engine/containerd-api.ts';
import { rootImageLabel } from '../engine/register-images.ts';
import type { OwnEngine } from './engine-files.ts';
import { type ImageRecord, pulledImageRecord, readImageParts } from './image-record.ts';

/** This lease protects nothing. If it is missing, containerd has replaced an empty database by a new one. */
export const catalogLease = 'trivet-catalog';

/**
 * containerd's data can be on a further disk at one boot, and on the data partition at the next. Each place
 * has its own catalog, or the change would look like damage.
 */
export function catalogDirectory(dataDirectory: string, engineRoot: string): string {
  const pods = path.join(dataDirectory, 'pods');
  const disk = readDiskRecords(pods)
    .filter(({ name }) => isDiskMounted(pods, name))
    .map(({ name }) => diskDirectory(pods, name))
    .find((directory) => statSync(directory).dev === statSync(engineRoot).dev);
  return path.join(disk ?? dataDirectory, 'image-catalog');
}

export class ImageCatalog {
  readonly #directory: string;
  /** By the name of the file. */
  readonly #files = new Map<string, RecordFile<ImageRecord>>();

  constructor(directory: string) {
    this.#directory = directory;
    for (const name of namesIn(directory)) if (name.endsWith('.json')) this.#open(name);
  }

  /** False until `create` is called, for example after an update from a version without a catalog. */
  get exists(): boolean {
    return existsSync(this.#directory);
  }

  create(): void {
    makeDirectoryDurably(this.#directory);
  }

  all(): readonly ImageRecord[] {
    return [...this.#files.values()].flatMap(({ value }) => value ?? []);
  }

  /** Does nothing if the image was removed meanwhile. */
  async change(image: ImageRecord, changes: Partial<ImageRecord>): Promise<void> {
    const file = this.#files.get(fileName(image.target.digest));
    if (file?.value) await file.write({ ...file.value, ...changes });
  }

  remove({ target }: ImageRecord): void {
    this.#files.delete(fileName(target.digest));
    rmSync(path.join(this.#directory, fileName(target.digest)), { force: true });
  }

  /**
   * Makes the catalog agree with containerd's images.
   * @returns the images that cannot be recorded, because their documents are damaged
   */
  async follow(api: ContainerdApi, engine: OwnEngine): Promise<readonly ImageRecord[]> {
    const { images } = await api.call('listImages', {});
    // This call fails with a new database, whose empty list must not erase the catalog.
    await api.call('listLeaseResources', { id: catalogLease });
    const pulled = images.filter(({ labels, target }) => target && labels[rootImageLabel] === undefined);
    const byDigest = Map.groupBy(pulled, ({ target }) => target!.digest);
    for (const image of this.all())
      if (!image.awaitsImport && !byDigest.has(image.target.digest)) this.remove(image);
    const damaged: ImageRecord[] = [];
    for (const [digest, entries] of byDigest) {
      const names = entries.map(({ name, labels }) => ({
        name,
        labels: Object.fromEntries(Object.entries(labels).sort()),
      }));
      const file = this.#open(fileName(digest));
      if (file.value !== null) {
        if (!file.value.awaitsImport) await file.write({ ...file.value, names });
        continue;
      }
      const base = { target: entries[0]!.target!, names, checksums: null, awaitsImport: false };
      const parts = await readImageParts(engine, digest);
      if (parts === 'damaged') damaged.push({ ...base, documents: [], layers: [] });
      else if (parts !== 'unsupported') await file.write({ ...base, ...parts });
    }
    return damaged;
  }

  #open(name: string): RecordFile<ImageRecord> {
    const file = this.#files.get(name) ?? new RecordFile(path.join(this.#directory, name), pulledImageRecord);
    this.#files.set(name, file);
    return file;
  }
}

function fileName(digest: string): string {
  return `${digest.replace(':', '-')}.json`;
}
