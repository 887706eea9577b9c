/** Names a root file system after its content, so that equal inputs give equal bytes. */
import { lstat, readlink } from 'node:fs/promises';
import path from 'node:path';
import { cacheKey } from '../../base/cache/cache.ts';
import type { MadeImage } from '../containers/make-images.ts';
import type { BuildContext } from '../context.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import { derivedUuid } from '../plan/plan.ts';
import { listTree } from './select.ts';

interface RootInputs extends Pick<BuildContext, 'plan' | 'lock'> {
  readonly description: string;
  readonly programs: readonly string[];
  readonly base: string;
  readonly images: readonly MadeImage[];
}

/**
 * Derives the UUID and the verity salt of the root file system from the plan, the packages, the container
 * images and the compiled programs.
 */
export async function identityOf({ plan, description, lock, programs, base, images }: RootInputs) {
  const key = JSON.stringify({
    // Replace the plan's list of images by their descriptions. That list contains the paths of archives,
    // which have no effect on the content of the root file system.
    plan: { ...plan, images: images.map((image) => image.description) },
    description,
    // The name of this directory depends on the host's tools, but its content does not.
    base: await digestOfTree(base),
    extra: lock.extra.map((item) => item.sha256),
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
