/** Names a root file system after its content, so that equal inputs give equal bytes. */
import { lstat, readlink } from 'node:fs/promises';
import path from 'node:path';
import { cacheKey } from '../../base/cache/cache.ts';
import type { MadeImage } from '../containers/make-images.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import type { Inputs } from '../packages/inputs.ts';
import { derivedUuid, type ImagePlan } from '../plan/plan.ts';
import { listTree } from './select.ts';

/**
 * Derives the UUID and the verity salt of the root file system from the plan, the packages, the container
 * images and the compiled programs.
 */
export async function identityOf({
  plan,
  description,
  inputs,
  programs,
  base,
  images,
}: {
  readonly plan: ImagePlan;
  readonly description: string;
  readonly inputs: Inputs;
  readonly programs: readonly string[];
  readonly base: string;
  readonly images: readonly MadeImage[];
}): Promise<{ readonly uuid: string; readonly salt: string }> {
  const key = JSON.stringify({
    // Replace the plan's list of images by their descriptions. That list contains the paths of archives,
    // which have no effect on the content of the root file system.
    plan: { ...plan, images: images.map((image) => image.description) },
    description,
    // The name of this directory depends on the host's tools, but its content does not.
    base: await digestOfTree(base),
    extra: inputs.lock.extra.map((item) => item.sha256),
    programs: await Promise.all(programs.map(sha256OfFile)),
  });
  return { uuid: derivedUuid(`root ${key}`), salt: cacheKey(`salt ${key}`) };
}

async function digestOfTree(tree: string): Promise<string> {
  const files: (readonly string[])[] = [];
  for (const name of await listTree(tree)) {
    const file = path.join(tree, name);
    files.push([name, await ((await lstat(file)).isSymbolicLink() ? readlink(file) : sha256OfFile(file))]);
  }
  return cacheKey(files);
}
