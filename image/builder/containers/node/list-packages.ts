/** Lists the npm packages in the images of Node projects, for the bills of materials. */
import path from 'node:path';
import type { Cache } from '../../../base/cache/cache.ts';
import type { RecipeImage } from '../../recipe/images-schema.ts';
import { nodeAt } from '../read-tree.ts';
import { productionPackages } from './check-packages.ts';
import { readInstalled } from './node-image.ts';
import { packageNameOf, readProject } from './read-project.ts';

export interface NodePackageFacts {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression, or null. */
  readonly license: string | null;
  readonly integrity: string | undefined;
  /** The reference of the container image. */
  readonly image: string;
}

/** npm also allows texts such as "SEE LICENSE IN …" and "UNLICENSED", which would make a bill invalid. */
const spdxExpression = /^\(*(?!UNLICENSED)[\w.+-]+\)*( (AND|OR|WITH) \(*[\w.+-]+\)*)*$/;

/** Leaves out the packages for other platforms, which npm's lock file has too. */
export async function listNodePackages(
  images: readonly RecipeImage[],
  cache: Cache,
  recipeDirectory: string,
): Promise<readonly NodePackageFacts[]> {
  const facts = new Map<string, NodePackageFacts>();
  for (const { node, installed, reference: image } of images) {
    if (node === undefined || installed === undefined) continue;
    const tree = readInstalled(cache, installed.digest);
    const project = await readProject(path.resolve(recipeDirectory, node.source));
    for (const [location, entry] of productionPackages(project)) {
      const { name = packageNameOf(location), version, integrity, license: text = '' } = entry;
      if (version === undefined || nodeAt(tree, location) === undefined) continue;
      const license = spdxExpression.test(text) ? text : null;
      facts.set(`${image} ${name}@${version}`, { name, version, license, integrity, image });
    }
  }
  return [...facts.values()];
}
