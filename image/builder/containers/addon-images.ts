/** Makes the container images of addons. Each has only its programs, their libraries and their licences. */
import { realpath } from 'node:fs/promises';
import path from 'node:path';
import { addonImageName, addonImageReference } from '../../../runtime/base/addon-images.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { readDirectory } from '../../base/file-tree/read-directory.ts';
import type { Apt } from '../packages/apt.ts';
import { fetchPackages } from '../packages/fetch.ts';
import type { ImagePackages } from '../packages/lock.ts';
import type { Package } from '../packages/package.ts';
import { resolvePackages } from '../packages/resolve.ts';
import { unpackPackages } from '../packages/unpack.ts';
import { addCopyrights } from '../root/copyrights.ts';
import { addLibraries } from '../root/libraries.ts';
import { placeCopy, placeLink } from '../root/place.ts';
import { type AddonPrograms, addonPrograms } from './addon-programs.ts';
import { extractImage, type ImageTarget, type MadeImage, makeImage } from './make-images.ts';
import type { ImageContent } from './write-image.ts';

export interface AddonImage extends MadeImage {
  readonly addon: string;
}

export async function resolveAddonPackages(apt: Apt, cache: Cache): Promise<readonly ImagePackages[]> {
  const images: ImagePackages[] = [];
  for (const { addon, packages } of addonPrograms) {
    const all = await resolvePackages(apt, cache, packages);
    images.push({ name: addonImageName(addon), packages: all.filter(({ name }) => packages.includes(name)) });
  }
  return images;
}

/** Makes the images whose packages `locked` names. The packages must be in the cache. */
export async function makeAddonImages(
  target: ImageTarget,
  locked: readonly ImagePackages[],
): Promise<readonly AddonImage[]> {
  const images: AddonImage[] = [];
  for (const row of addonPrograms) {
    const { addon } = row;
    const { name, packages } = locked.find((one) => one.name === addonImageName(addon)) ?? {};
    if (name === undefined || packages === undefined) continue;
    const inputs = [row, packages.map(({ sha256 }) => sha256)];
    const read = (work: string) => readPrograms(target, row, packages, work);
    images.push({ addon, ...(await makeImage(target, name, addonImageReference(addon), inputs, read)) });
  }
  return images;
}

/** Fetches the newest packages, and unpacks each image into a directory below `output`. */
export async function extractAddonImages(
  options: Omit<ImageTarget, 'sourceDateEpoch'>,
  apt: Apt,
  output: string,
): Promise<void> {
  const locked = await resolveAddonPackages(apt, options.cache);
  for (const { packages } of locked)
    await fetchPackages(options.cache, packages, { offline: false, apt: async () => apt });
  for (const image of await makeAddonImages({ ...options, sourceDateEpoch: 1 }, locked))
    await extractImage(image, output);
}

async function readPrograms(
  { cache, architecture }: ImageTarget,
  { programs, packages: names }: AddonPrograms,
  packages: readonly Package[],
  workDirectory: string,
): Promise<ImageContent> {
  const source = await unpackPackages(cache, packages, 'image-trees');
  const tree = path.join(workDirectory, 'root');
  for (const program of programs) await placeCopy(tree, program, path.join(source, program));
  const loader = path.join('usr/lib', architecture.multiarch, path.basename(architecture.loader));
  await placeCopy(tree, loader, await realpath(path.join(source, loader)));
  await placeLink(tree, architecture.loader, path.relative(path.dirname(architecture.loader), `/${loader}`));
  await addLibraries(tree, programs, [source], architecture);
  await addCopyrights(tree, [{ tree: source, packages: names }]);
  return { root: await readDirectory(tree), settings: { Env: ['PATH=/usr/bin'], WorkingDir: '/' } };
}
