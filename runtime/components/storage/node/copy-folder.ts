/** The files of one copy: `data`, DRBD's `metadata`, and `copy.json`, which is written last. */
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, syncDirectory, writeFileDurablySoon } from '../../../base/files/durable.ts';
import type { AskHelper } from '../../../base/helper.ts';
import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  findVolumeData,
  placeVolumeData,
  removeVolumeData,
} from '../../../kubernetes/node/volumes/volume-data.ts';
import { copiesFolder } from './folders.ts';

export interface SavedCopy {
  readonly id: number;
  /** The last cluster and object that had the volume. */
  readonly origin: string;
  /** The claim as `NAMESPACE/NAME`. */
  readonly title: string;
  /** The record at the beginning of its generation. */
  readonly record: VolumeRecord;
}

export class CopyFolder {
  readonly #pods: string;
  readonly #entry: string;
  readonly #ask: AskHelper;
  /** Kept in memory, so that a disk that hangs later does not block the agent. */
  #found: (SavedCopy & { readonly bytes: number }) | null = null;

  constructor(podsDirectory: string, volumeName: string, ask: AskHelper) {
    this.#pods = podsDirectory;
    this.#entry = `${copiesFolder}/${volumeName}`;
    this.#ask = ask;
  }

  /** Returns null if the files are missing, incomplete or unreadable. */
  read(): (SavedCopy & { readonly bytes: number }) | null {
    if (this.#found !== null) return this.#found;
    try {
      const data = findVolumeData(this.#pods, this.#entry);
      if (data.kind !== 'found') return null;
      const saved = JSON.parse(readTextIfPresent(path.join(data.path, 'copy.json')) ?? '') as SavedCopy;
      this.#found = { ...saved, bytes: statSync(path.join(data.path, 'data')).size };
    } catch {
      return null;
    }
    return this.#found;
  }

  /** Whether the copy was ever complete. Throws if the disk cannot tell. */
  wasMade(): boolean {
    const data = findVolumeData(this.#pods, this.#entry);
    return data.kind === 'found' && readTextIfPresent(path.join(data.path, 'copy.json')) !== null;
  }

  exists(): boolean {
    return findVolumeData(this.#pods, this.#entry).kind !== 'none';
  }

  explainMissing(): string {
    const data = findVolumeData(this.#pods, this.#entry);
    return data.kind === 'diskMissing' ? `the disk "${data.disk}" is missing` : 'its files are missing';
  }

  /** @throws ConfigError if the disk is missing */
  directory(): string {
    return placeVolumeData(this.#pods, this.#entry);
  }

  /** Creates the folder with empty files, and returns it. */
  begin(): string {
    const directory = this.directory();
    mkdirSync(directory);
    for (const name of ['data', 'metadata']) writeFileSync(path.join(directory, name), '', { mode: 0o600 });
    for (const parent of [path.dirname(directory), path.join(this.#pods, copiesFolder)])
      syncDirectory(parent);
    return directory;
  }

  async save(copy: SavedCopy): Promise<void> {
    await writeFileDurablySoon(path.join(this.directory(), 'copy.json'), JSON.stringify(copy));
    this.forget();
  }

  forget(): void {
    this.#found = null;
  }

  async remove(): Promise<void> {
    await removeVolumeData(this.#pods, this.#entry, this.#ask).finally(() => this.forget());
  }
}
