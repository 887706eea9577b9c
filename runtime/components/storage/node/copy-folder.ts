/** The files of one copy: `data`, DRBD's `metadata`, and `copy.json`, which is written last. */

import path from 'node:path';
import * as z from 'zod';
import type { Decision } from '../../../base/erase-decision.ts';
import { readTextIfPresent, syncDirectory, writeFileDurablySoon } from '../../../base/files/durable.ts';
import { mkdirSync, statSync, writeFileSync } from '../../../base/host/files.ts';
import { defineRecord } from '../../../base/records/record.ts';
import type { Copy, VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { eraseItem, moveToTrash, type TrashContext } from '../../../kubernetes/node/volumes/trash.ts';
import {
  findVolumeData,
  placeVolumeData,
  unlinkVolumeData,
} from '../../../kubernetes/node/volumes/volume-data.ts';
import { readLabel } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { copiesFolder } from './folders.ts';

export interface SavedCopy {
  readonly id: number;
  /** The last cluster and object that had the volume. */
  readonly origin: string;
  /** The claim as `NAMESPACE/NAME`. */
  readonly title: string;
  /** The record at the beginning of its generation. */
  readonly record: VolumeRecord;
  /** The last record that the node saw after this copy was replaced. */
  readonly successors?: VolumeRecord | undefined;
}

/** Only its outline is checked, because a copy without this file counts as incomplete. */
export const savedCopyRecord = defineRecord({
  title: 'the description of a replicated copy',
  place: { file: 'pods/replicas/VOLUME/copy.json' },
  version: 1,
  schema: z.custom<SavedCopy>((saved) => typeof saved === 'object'),
  empty: null,
  whenDamaged: 'useEmpty',
});

/** Begins the origin of a copy that has no volume. */
export const keptOrigin = 'kept/';

/** Returns null if the files are missing, incomplete or unreadable. */
export function readCopy(directory: string): (SavedCopy & { readonly bytes: number }) | null {
  try {
    const saved = savedCopyRecord.decode(readTextIfPresent(path.join(directory, 'copy.json')));
    return saved && { ...saved, bytes: statSync(path.join(directory, 'data')).size };
  } catch {
    return null;
  }
}

export function writeCopy(directory: string, copy: SavedCopy): Promise<void> {
  const { id, origin, title, record, successors } = copy;
  return writeFileDurablySoon(
    path.join(directory, 'copy.json'),
    savedCopyRecord.encode({ id, origin, title, record, successors }),
  );
}

export class CopyFolder {
  readonly #pods: string;
  readonly #entry: string;
  readonly #trash: TrashContext;
  /** Kept in memory, so that a disk that hangs later does not block the agent. */
  #found: (SavedCopy & { readonly bytes: number }) | null = null;

  constructor(trash: TrashContext, volumeName: string) {
    this.#pods = trash.podsDirectory;
    this.#entry = `${copiesFolder}/${volumeName}`;
    this.#trash = trash;
  }

  /** Returns null if the files are missing, incomplete or unreadable. */
  read(): (SavedCopy & { readonly bytes: number }) | null {
    if (this.#found !== null) return this.#found;
    try {
      const data = findVolumeData(this.#pods, this.#entry);
      if (data.kind === 'found') this.#found = readCopy(data.path);
    } catch {
      return null;
    }
    return this.#found;
  }

  isCloneOf(copy: Copy | undefined): boolean {
    if (copy === undefined || this.read()?.id !== copy.id) return false;
    const data = findVolumeData(this.#pods, this.#entry);
    const label = data.kind === 'found' ? readLabel(data.path) : null;
    return label?.state === 'superseded' && label.node === copy.node;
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
    await writeCopy(this.directory(), copy);
    this.forget();
  }

  forget(): void {
    this.#found = null;
  }

  /** Moves the files to the trash. */
  async discard(decision: Decision): Promise<void> {
    const data = findVolumeData(this.#pods, this.#entry);
    this.forget();
    if (data.kind === 'diskMissing') throw new Error(this.explainMissing());
    if (data.kind === 'none') return unlinkVolumeData(this.#pods, this.#entry);
    const wasMade = readTextIfPresent(path.join(data.path, 'copy.json')) !== null;
    const volume = readLabel(data.path)?.volume ?? null;
    const discarded = { path: data.path, folder: copiesFolder, volume, decision } as const;
    const item = await moveToTrash(this.#trash, discarded).finally(() => this.forget());
    // Each failed attempt to make a copy leaves files that never had data.
    if (item !== null && !wasMade) await eraseItem(this.#trash, item);
  }
}
