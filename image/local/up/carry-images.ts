/** Gives the next version of a local cluster the container images that a device has in its other slot. */

import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { canonicalName } from '../../../runtime/components/images/store/record.ts';
import { wantedBy, wantingLists } from '../../../runtime/components/images/system/wanted-images.ts';
import { earlierImagesOf, readRootImages } from '../../../runtime/kubernetes/node/engine/root-images.ts';
import { imagesDirectory } from '../../builder/containers/make-images.ts';
import { listAll } from './list-objects.ts';

/** @param read gets a path of the API */
export async function readWantedImages(read: (path: string) => Promise<unknown>): Promise<readonly string[]> {
  const lists = await Promise.all(wantingLists.map((list) => listAll(read, list)));
  return wantedBy(lists.flat());
}

/**
 * Links the images that the system `to` lacks: all of the system `from`, and the wanted ones of the versions
 * before it.
 */
export function carryImages(from: string, to: string, wanted: readonly string[]): void {
  const [source, target] = [path.join(from, imagesDirectory), path.join(to, imagesDirectory)];
  const imagesIn = (folder: string) => readRootImages(folder).images;
  const present = new Set(imagesIn(target).map(({ name }) => name));
  const older = imagesIn(earlierImagesOf(source)).filter(({ name }) => wanted.includes(canonicalName(name)));
  for (const { name, directory } of [...imagesIn(source), ...older]) {
    if (present.has(name)) continue;
    present.add(name);
    const copy = path.join(earlierImagesOf(target), hash('sha256', name).slice(0, 16));
    rmSync(copy, { recursive: true, force: true });
    mkdirSync(path.dirname(copy), { recursive: true });
    execFileSync('cp', ['--archive', '--link', path.dirname(directory), copy]);
    // Each alias gets a folder of its own, because two versions may give one tag to different digests.
    const file = path.join(copy, 'image.json');
    const description = { ...JSON.parse(readFileSync(file, 'utf8')), reference: name, aliases: [] };
    rmSync(file);
    writeFileSync(file, JSON.stringify(description));
  }
}
