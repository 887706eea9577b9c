/**
 * The trash of volumes. Each disk has a folder `trash`. An item is a
 * folder with `item.json`, which records the decision, and the files in `data`. `empty-trash.ts` decides when
 * items are erased.
 */

import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { eraseFiles } from '../../../base/erase.ts';
import { type Decision, decisionSchema } from '../../../base/erase-decision.ts';
import { readCheckedJson } from '../../../base/files/checked-json.ts';
import { makeDirectoryDurably, syncDirectory, writeFileDurably } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import type { AskHelper } from '../../../base/helper.ts';
import { existsSync, renameSync, rmdirSync, rmSync } from '../../../base/host/files.ts';
import { randomBytes } from '../../../base/host/random.ts';
import { threadState } from '../../../base/host/thread-state.ts';
import { dateNow } from '../../../base/host/time.ts';
import type { Log } from '../../../base/logging/log.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { diskTopOf, forgetVolumeData } from './volume-data.ts';
import { factsSchema } from './volume-labels.ts';

export interface TrashContext {
  readonly podsDirectory: string;
  readonly ask: AskHelper;
  readonly log: Log;
}

const itemSchema = z.object({
  decision: decisionSchema,
  /** `claims`: a directory with a pod's files. `replicas`: the folder of a replicated copy. */
  folder: z.enum(['claims', 'replicas']),
  volume: factsSchema.nullable(),
  bytes: z.number(),
  /** The value of the trash's own clock when the item came. */
  minutes: z.number(),
  /** Only for people, because it may be wrong. */
  date: z.string(),
});

export const trashItemRecord = defineRecord({
  title: 'the description of an item in the trash',
  place: { file: 'pods/trash/ITEM/item.json' },
  version: 1,
  schema: itemSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export const trashClockRecord = defineRecord({
  title: 'the clock of the trash',
  place: { file: 'pods/trash/minutes' },
  version: 1,
  schema: z.number(),
  empty: null,
  whenDamaged: 'useEmpty',
});

export interface TrashItem extends z.infer<typeof itemSchema> {
  /** The item's `data`. */
  readonly path: string;
}

export type Discarded = Pick<TrashItem, 'path' | 'folder' | 'volume' | 'decision'>;

/** The folders of the items that this process is filling or erasing. */
const busy = threadState(() => new Set<string>());
const erasures = threadState(() => ({ all: Promise.resolve(null) }));

/**
 * Moves a directory of the data partition or of a further disk into the trash of that disk. Returns null if
 * it was erased at once: it was an unused copy, or the disk has no room even for the item's description.
 * @throws HelperError
 */
export async function moveToTrash(context: TrashContext, discarded: Discarded): Promise<TrashItem | null> {
  const top = diskTopOf(context.podsDirectory, discarded.path);
  let item: TrashItem | null = null;
  try {
    item = await addItem(context, top, discarded);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    const [first] = listByWorth(top);
    if (first !== undefined)
      return await eraseItem(context, first).then(() => moveToTrash(context, discarded));
    await eraseFiles(context, discarded.path, discarded.decision);
  }
  forgetVolumeData(context.podsDirectory, discarded.path);
  if (item?.volume?.leftover === 'copy') return await eraseItem(context, item).then(() => null);
  if (item?.volume?.leftover === 'unserved')
    for (const earlier of listTrash(top))
      if (isEarlierAttempt(earlier, item)) await eraseItem(context, earlier);
  return item;
}

/** A claim keeps the files of only its latest release that never served. */
function isEarlierAttempt({ path: data, volume }: TrashItem, latest: TrashItem): boolean {
  return (
    data !== latest.path &&
    volume?.leftover === 'unserved' &&
    isDeepStrictEqual(volume.claim, latest.volume?.claim)
  );
}

async function addItem({ ask, log }: TrashContext, top: string, discarded: Discarded): Promise<TrashItem> {
  const { path: source, ...facts } = discarded;
  const { bytes = 0 } = await ask({ operation: 'measure', path: source }).catch(() => ({ bytes: 0 }));
  const item = { ...facts, bytes, minutes: readTrashClock(top), date: new Date(dateNow()).toISOString() };
  // The names keep the order of arrival, whatever the clocks say.
  const number = Number.parseInt(path.basename(itemFolders(top).at(-1) ?? '0'), 10) + 1;
  const name = `${String(number).padStart(9, '0')}-${randomBytes(4).toString('hex')}`;
  const folder = path.join(top, 'trash', name);
  const target = path.join(folder, 'data');
  busy().add(folder);
  try {
    makeDirectoryDurably(folder);
    writeFileDurably(path.join(folder, 'item.json'), trashItemRecord.encode(item));
    await ask({ operation: 'move', source, target });
  } finally {
    busy().delete(folder);
  }
  log.info({ path: source, ...facts.decision }, 'the files of a volume were moved to the trash');
  return { ...item, path: target };
}

/** Returns the oldest item first. */
export function listTrash(top: string): readonly TrashItem[] {
  return itemFolders(top).flatMap((folder) => {
    const [item, data] = [readItem(folder), path.join(folder, 'data')];
    return item !== null && existsSync(data) ? { ...item, path: data } : [];
  });
}

/** Returns the items in the order in which they give way: Trivet's own leftovers, and then the oldest. */
export function listByWorth(top: string): readonly TrashItem[] {
  const worthOf = ({ volume }: TrashItem) => (volume?.leftover === undefined ? 1 : 0);
  return listTrash(top).toSorted((a, b) => worthOf(a) - worthOf(b));
}

/** Returns the `data` of items whose decision cannot be read. Only an operator erases them. */
export function listUndecided(top: string): readonly string[] {
  return itemFolders(top)
    .flatMap((folder) => (readItem(folder) === null ? path.join(folder, 'data') : []))
    .filter((data) => existsSync(data));
}

/** @throws HelperError */
export async function eraseItem(context: TrashContext, { path: data, decision }: TrashItem): Promise<void> {
  const folder = path.dirname(data);
  try {
    // Half-erased files must never come back as a volume.
    renameSync(data, path.join(folder, 'erasing'));
  } catch (error) {
    // The item was just brought back or erased.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }
  syncDirectory(folder);
  const erasure = finishItem(context, folder, decision);
  erasures().all = Promise.allSettled([erasures().all, erasure]).then(() => null);
  await erasure;
}

/** Resolves when the erasures that have begun are over. */
export async function untilErased(): Promise<void> {
  await erasures().all;
}

/** Completes interrupted work, and drops the descriptions of items that were brought back. */
export async function sweepTrash(context: TrashContext, top: string): Promise<void> {
  for (const folder of itemFolders(top))
    if (!busy().has(folder) && !existsSync(path.join(folder, 'data')) && existsSync(folder))
      await finishItem(context, folder, readItem(folder)?.decision);
}

async function finishItem(context: TrashContext, folder: string, decision?: Decision): Promise<void> {
  const remains = path.join(folder, 'erasing');
  busy().add(folder);
  try {
    if (existsSync(remains))
      await eraseFiles(context, remains, decision ?? { reason: 'deleted', record: 'an interrupted erasure' });
    for (const name of ['item.json', 'item.json.new']) rmSync(path.join(folder, name), { force: true });
    rmdirSync(folder);
  } finally {
    busy().delete(folder);
  }
}

/** The minutes for which an agent has run while this trash had items. */
export function readTrashClock(top: string): number {
  return readCheckedJson(path.join(top, 'trash/minutes'), trashClockRecord) ?? 0;
}

export function advanceTrashClock(top: string, minutes: number): void {
  writeFileDurably(path.join(top, 'trash/minutes'), trashClockRecord.encode(readTrashClock(top) + minutes));
}

export function itemFolders(top: string): readonly string[] {
  const names = namesIn(path.join(top, 'trash')).filter((name) => /^\d{9}-/.test(name));
  return names.toSorted().map((name) => path.join(top, 'trash', name));
}

function readItem(folder: string) {
  return readCheckedJson(path.join(folder, 'item.json'), trashItemRecord);
}
