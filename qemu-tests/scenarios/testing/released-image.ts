/** The image of the first released version, which tests update to the current one. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { type BootImage, openImage } from '../../machine/image.ts';

export const release = '0.1.0';

const compressed = path.join(
  process.env.TRIVET_RELEASED ?? '',
  '6a6d59a',
  `trivet-cloud-x86_64-${release}.raw.zst`,
);

export const hasReleasedImage = existsSync(compressed);

/** The options of a test that needs the image. */
export const needsReleasedImage = hasReleasedImage
  ? {}
  : { skip: `${release} is missing: set TRIVET_RELEASED to the folder with the released versions` };

export function unpackReleasedImage(directory: string): BootImage {
  const raw = path.join(directory, 'released.raw');
  execFileSync('zstd', ['-q', '-d', compressed, '-o', raw]);
  return openImage(raw);
}
