/**
 * Decides whether the version in the other slot can open this machine's data. A recipe chooses its own
 * version numbers, so each kernel image lists the formats that it reads, in its os-release.
 */
import { kernelImagesOf } from './boot-state.ts';
import { type Device, otherSlot } from './device.ts';
import { isStartable, readOsRelease } from './kernel-image.ts';
import { quotaSupportLine } from './quota-support.ts';

/** Formats that this version writes by itself. Add a name here when earlier versions can no longer follow. */
const ownFormats = ['state-2'];
/** Formats that are in use only if the cluster has switched on the feature with this name. */
export const featureFormats: readonly string[] = ['leader-leases', 'kubernetes-1.32', 'kubernetes-1.36'];
/** Version 0.3.0 has no list. It is the only such version that mounts quotas. */
export const formatsOf030 = ['state-2', 'leader-leases', 'kubernetes-1.32', 'kubernetes-1.36'];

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
  if (!release.includes(quotaSupportLine))
    return 'the other slot was built by Trivet 0.2 or earlier, which cannot open all of today’s data';
  const readable = /^TRIVET_READS="(.*)"$/m.exec(release)?.[1]?.split(' ') ?? formatsOf030;
  const missing = [...ownFormats, ...features].filter((format) => !readable.includes(format));
  return missing.length === 0 ? null : `the other slot cannot open data that uses ${missing.join(', ')}`;
}
