/**
 * Adds the copyright file of each Debian package in the image, at Debian's usual path. These files add 55 kB
 * to the compressed image. They refer to common licence texts, which `contents.txt` selects. The common texts
 * add another 61 kB.
 */
import { lstat, readlink } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { placeCopy, placeLink } from './place.ts';

/** Names of packages, and the tree into which they are unpacked. */
export interface PackageSource {
  readonly tree: string;
  readonly packages: readonly string[];
}

/** @throws BuildError `licenses` that names a package without a copyright file. */
export async function addCopyrights(tree: string, sources: readonly PackageSource[]): Promise<void> {
  for (const source of sources) {
    for (const name of source.packages) await addCopyright(tree, source.tree, name);
  }
}

async function addCopyright(tree: string, packageTree: string, name: string): Promise<void> {
  const directory = path.join('usr/share/doc', name);
  const status = await lstat(path.join(packageTree, directory)).catch(() => null);
  // If two packages are built from the same source, one can have a link to the other's documentation.
  if (status?.isSymbolicLink()) {
    await placeLink(tree, directory, await readlink(path.join(packageTree, directory)));
    return;
  }
  const file = path.join(directory, 'copyright');
  await placeCopy(tree, file, path.join(packageTree, file)).catch((cause) => {
    throw new BuildError(
      'licenses',
      `The Debian package ${name} has no /${file}, so an image with this package must not be distributed: leave the package out, or use another version of it.`,
      { cause },
    );
  });
}
