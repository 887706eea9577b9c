/**
 * Packs the files that `trivet install` needs into one asset of the executable, and puts this asset beside
 * the bundles. The files are the units of the image, the settings of the container engine, and the small
 * programs for containers.
 */

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { installedAddonUnits } from '../../../runtime/components/needs.ts';
import {
  encodePackedFiles,
  packedFilesName,
  unitNames,
} from '../../../runtime/machine/install/packed-files.ts';
import { makeImages } from '../containers/make-images.ts';
import { imageFiles } from '../containers/write-image.ts';
import type { BuildContext } from '../context.ts';
import { buildNative } from '../native/build.ts';

export interface InstallerOptions extends Pick<BuildContext, 'checkout' | 'cache' | 'architecture'> {
  readonly bundleDirectory: string;
}

export async function addInstaller(options: InstallerOptions): Promise<void> {
  const { checkout, cache, architecture, bundleDirectory } = options;
  const { native, pause } = await buildNative({ cache, architecture });
  const [image] = await makeImages({
    ...options,
    images: [],
    packages: [],
    pause,
    recipeDirectory: checkout,
    sourceDateEpoch: 1,
  });
  if (image === undefined) throw new Error('makeImages did not return the pause image');
  const sources = [
    ...installerTexts(checkout),
    ...[imageFiles.config, imageFiles.manifest, imageFiles.description].map(
      (name) => [`images/${image.name}/${name}`, path.join(image.directory, name)] as const,
    ),
    // The only file of the image (image/builder/containers/make-images.ts).
    [`images/${image.name}/rootfs/pause`, pause] as const,
    ['native', native] as const,
  ];
  const files = await Promise.all(sources.map(async ([name, file]) => [name, await readFile(file)] as const));
  await writeFile(path.join(bundleDirectory, packedFilesName), encodePackedFiles(new Map(files)));
}

/** Returns the packed names and the paths of the units and of the engine's settings. */
export function installerTexts(checkout: string): readonly (readonly [name: string, file: string])[] {
  return [
    ...unitNames.map((name) => [name, path.join(checkout, 'image/builder/units/system', name)] as const),
    ...installedAddonUnits.map(
      ({ addon, name }) => [name, path.join(checkout, 'runtime/components', addon, 'units', name)] as const,
    ),
    ...['containerd.toml', 'containers.sysctl', 'run-engine', 'size-conntrack'].map(
      (name) => [name, path.join(checkout, 'image/builder/root/files/usr/lib/trivet', name)] as const,
    ),
  ];
}
