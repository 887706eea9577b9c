/** Names a root file system after its content, so that equal inputs give equal bytes. */
import { cacheKey } from '../../base/cache/cache.ts';
import { digestOfTree } from '../../base/file-tree/digests.ts';
import type { DirectoryNode } from '../../base/file-tree/file-tree.ts';
import { derivedUuid, type ImagePlan } from '../plan/plan.ts';

/** Derives the UUID and the verity salt of the root file system from the plan and the root's files. */
export async function identityOf(plan: ImagePlan, files: DirectoryNode) {
  // The plan's list of images contains the paths of archives, which have no effect on the content.
  const key = JSON.stringify([{ ...plan, images: undefined }, await digestOfTree(files)]);
  return { uuid: derivedUuid(`root ${key}`), salt: cacheKey(`salt ${key}`) };
}
