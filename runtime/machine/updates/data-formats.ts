/**
 * Decides whether the version in the other slot can open this machine's data. A recipe chooses its own
 * version numbers, so each kernel image lists the formats that it reads, in its os-release.
 */
import { kernelImagesOf } from './boot-state.ts';
import { type Device, otherSlot } from './device.ts';
import { isStartable, readOsRelease } from './kernel-image.ts';

/** Formats that this version writes by itself. Add a name here when the previous version cannot follow. */
const ownFormats = ['state-2'];
/** Formats that are in use only if the cluster has switched on the feature with this name. */
export const featureFormats: readonly string[] = ['leader-leases', 'kubernetes-1.32', 'kubernetes-1.36'];

export const allFormats = [...ownFormats, ...featureFormats];
export const formatsLine = `TRIVET_READS="${allFormats.join(' ')}"`;

/**
 * Returns a clause on why the other slot's version may not open the data; null if it can.
 * @param features those that the cluster has switched on. Default: all, for a caller that cannot ask.
 */
export function explainUnreadableData(device: Device, features = featureFormats): string | null {
  const file = kernelImagesOf(device, otherSlot(device.slot)).find(isStartable);
  const release = file === undefined ? null : readOsRelease(file);
  if (release === null) return 'the kernel image of the other slot cannot be read';
  const missing = missingFormats(release, features);
  return missing.length === 0 ? null : `the other slot cannot open data that uses ${missing.join(', ')}`;
}

/** Returns the formats in use that the system with this os-release does not list. */
export function missingFormats(release: string, features: readonly string[]): readonly string[] {
  const readable = /^TRIVET_READS="(.*)"$/m.exec(release)?.[1]?.split(' ') ?? [];
  return [...ownFormats, ...features].filter((format) => !readable.includes(format));
}
