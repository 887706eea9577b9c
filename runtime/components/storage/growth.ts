/** Decides when a volume with `trivet/grow` grows, and by how much. Pure. */
import type { VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { mebibyte } from './volume-object.ts';

/** On a PersistentVolume: the size that its writer asks for. Only the writer sees the free space. */
export const neededAnnotation = 'trivet/needed-bytes';

/** As `statfs` reports it. */
export type Usage = Readonly<Record<'bsize' | 'blocks' | 'bavail' | 'files' | 'ffree', number>>;

/** Growing takes some seconds, in which a fast writer must not fill the volume. */
const maxHeadroomBytes = 8192 * mebibyte;
const maxStepBytes = 2 * maxHeadroomBytes;
const minStepBytes = 32 * mebibyte;
/** A request is withdrawn only with this much more than the headroom, so that it does not flap. */
const reliefFactor = 1.25;

/** Returns the new value of `neededAnnotation`; 0 for none. A volume keeps half of its size free. */
export function planNeed(
  { bsize, blocks, bavail, files, ffree }: Usage,
  sizeBytes: number,
  asked: number,
): number {
  const headroomShare = Math.min(1 / 2, maxHeadroomBytes / (blocks * bsize));
  const freeShare = Math.min(bavail / blocks, ffree / files);
  if (freeShare < headroomShare) return sizeBytes + Math.min(sizeBytes, maxStepBytes);
  return asked > sizeBytes && freeShare >= reliefFactor * headroomShare ? 0 : asked;
}

/**
 * Returns the size to ask for. One step takes at most half of the room, because offers are not exact. Without
 * room, the result does not fit, and the volume's health says so.
 * @param roomBytes the free space on the fuller machine
 */
export function grownSize(
  { wantedBytes, fileSystemBytes }: VolumeRecord,
  neededBytes: number,
  roomBytes: number,
): number {
  if (neededBytes <= wantedBytes || fileSystemBytes < wantedBytes) return 0;
  const affordable = Math.max(minStepBytes, Math.floor(roomBytes / 2 / mebibyte) * mebibyte);
  return Math.min(neededBytes, wantedBytes + affordable);
}
