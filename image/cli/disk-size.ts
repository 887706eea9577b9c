/** The size of a new disk, for `trivet boot --disk` and `trivet flash --size`. Pure. */
import { BuildError } from '../base/build-error.ts';
import { containerDataBytes, minDataBytes } from '../builder/disk/data-partition.ts';

const mebibyte = 2 ** 20;
/** Room for some container images and an update. The files are sparse, so unused room costs nothing. */
const defaultDataBytes = 4 * 2 ** 30;
const maxDiskBytes = 8 * 2 ** 40;

/**
 * Reads a size such as `8G`, `1.5GiB` or `900M`. Units are powers of 1,024, as in recipes and in QEMU.
 * @param text undefined if the option is not given
 * @throws BuildError `usage`
 */
export function chooseDiskBytes(option: string, text: string | undefined, imageBytes: number): number {
  if (text === undefined) return imageBytes + defaultDataBytes;
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?) ?([MGT])I?B?$/.exec(text.toUpperCase()) ?? [];
  const bytes = Math.ceil(Number(number) * 1024 ** 'MGT'.indexOf(unit)) * mebibyte;
  const given = `${option} ${JSON.stringify(text)}`;
  if (number === undefined || bytes > maxDiskBytes)
    throw new BuildError('usage', `${given}: write a size with M, G or T, up to 8T, such as 8G.`);
  if (bytes >= imageBytes + minDataBytes) return bytes;
  throw new BuildError(
    'usage',
    `${given} is too small: this image needs ${formatSize(imageBytes + minDataBytes)} to start, and ${formatSize(imageBytes + containerDataBytes)} to run containers.`,
  );
}

/** Returns a sentence if the disk has too little room for containers. */
export function diskWarnings({
  diskBytes,
  imageBytes,
}: Readonly<Record<'diskBytes' | 'imageBytes', number>>): readonly string[] {
  const needed = imageBytes + containerDataBytes;
  if (diskBytes >= needed) return [];
  return [
    `A disk of ${formatSize(diskBytes)} has too little room for containers: use one of at least ${formatSize(needed)}.`,
  ];
}

function formatSize(bytes: number): string {
  return `${Math.ceil(bytes / mebibyte)}M`;
}
