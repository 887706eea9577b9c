/** Erases items of the trash when their time is over, or when their space is needed. */
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { diskShortage } from '../pressure/shortage.ts';
import {
  advanceTrashClock,
  eraseItem,
  itemFolders,
  listByWorth,
  listTrash,
  readTrashClock,
  sweepTrash,
  type TrashContext,
  type TrashItem,
  untilErased,
} from './trash.ts';
import { diskTopOf, mountedDisks } from './volume-data.ts';

export const defaultTrashDays = 7;
/** The trash's clock advances in these steps, each of which is a write. */
const stepMinutes = 10;

/** Erases items on the disk of `directory` for as long as `isShort` is true. */
export async function makeRoom(
  context: TrashContext,
  directory: string,
  isShort: () => boolean,
): Promise<void> {
  // Space that another task is just freeing must cost neither a further item nor a pod.
  if (isShort()) await untilErased();
  if (!isShort()) return;
  for (const item of listByWorth(diskTopOf(context.podsDirectory, directory))) {
    await eraseItem(context, item);
    if (!isShort()) return;
  }
}

/** Makes room on each disk that is so full that pods would be evicted. */
export async function relieveDisks(context: TrashContext): Promise<void> {
  for (const { top } of mountedDisks(context.podsDirectory))
    if (itemFolders(top).length > 0) await makeRoom(context, top, () => isNearlyFull(top));
}

/** The space that `makeRoom` can free on the disk of `directory`. */
export function trashBytes(podsDirectory: string, directory: string): number {
  return listTrash(diskTopOf(podsDirectory, directory)).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** An item may have come just before a step of the clock, so it gets one more. */
export function minutesLeft(item: TrashItem, clockMinutes: number, days: number): number {
  return days === 0 ? 0 : Math.max(0, item.minutes + days * 24 * 60 + stepMinutes - clockMinutes);
}

/**
 * Returns a task that keeps the trash of one disk. Call it every few seconds.
 * @param nowMilliseconds a monotonic clock
 */
export function trashKeeper(context: TrashContext, nowMilliseconds: () => number) {
  const seen = new Map<string, { stepAtMilliseconds: number; state: string }>();
  return async (top: string, days: number): Promise<void> => {
    const folders = itemFolders(top);
    if (folders.length === 0) return void seen.delete(top);
    await makeRoom(context, top, () => isNearlyFull(top));
    const last = seen.get(top) ?? { stepAtMilliseconds: nowMilliseconds(), state: '' };
    seen.set(top, last);
    if (nowMilliseconds() - last.stepAtMilliseconds >= stepMinutes * 60_000) {
      last.stepAtMilliseconds = nowMilliseconds();
      advanceTrashClock(top, stepMinutes);
    }
    const minutes = readTrashClock(top);
    // A trash can have thousands of items, so read them only after a change.
    const state = [minutes, days, folders.length].join();
    if (state === last.state && days > 0) return;
    for (const item of listTrash(top))
      if (minutesLeft(item, minutes, days) === 0) await eraseItem(context, item);
    await sweepTrash(context, top);
    last.state = state;
  };
}

/** Whether the disk is so full that pods would be evicted. */
export function isNearlyFull(top: string): boolean {
  const { sizeBytes, freeBytes, freeInodes } = readDiskSpace(top);
  return diskShortage({ diskBytes: sizeBytes, usedDisk: 1 - freeBytes / sizeBytes, freeInodes }) !== null;
}
