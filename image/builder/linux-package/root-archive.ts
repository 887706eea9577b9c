/** Writes the archive that a package's slot holds (`runtime/machine/install/package/layout.ts`). */
import { stat, truncate } from 'node:fs/promises';
import path from 'node:path';
import { rootfsLink, versionNames } from '../../../runtime/machine/install/package/layout.ts';
import { hashBlockBytes } from '../../../runtime/machine/updates/hash-tree.ts';
import { readDirectory } from '../../base/file-tree/read-directory.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import { placeEngine } from '../binary/engine/engine-archive.ts';
import type { MadeImage } from '../containers/make-images.ts';
import { imageDocuments } from '../containers/make-images.ts';
import { imageFiles } from '../containers/write-image.ts';
import type { BuildContext } from '../context.ts';
import { addCopyrights } from '../root/copyrights.ts';
import { placeCopy, placeDirectory, placeLink, placeText } from '../root/place.ts';

export interface RootOptions extends Pick<BuildContext, 'plan' | 'lock' | 'packageTree'> {
  readonly executable: string;
  readonly images: readonly MadeImage[];
  /** The content of `image.json`. */
  readonly description: string;
  /** A new directory for the archive's files. */
  readonly tree: string;
}

export async function writeRootArchive(options: RootOptions, output: string): Promise<void> {
  const { plan, lock, packageTree, tree } = options;
  await placeDirectory(tree, versionNames.engine);
  const engine = path.join(tree, versionNames.engine);
  await placeEngine(engine, packageTree, plan.architecture, ['usr/bin/tar']);
  await addCopyrights(engine, [{ tree: packageTree, packages: lock.base.map(({ name }) => name) }]);
  await placeCopy(tree, versionNames.program, options.executable);
  await placeText(tree, versionNames.facts, options.description, 0o600);
  await placeText(tree, versionNames.configuration, plan.configuration, 0o600);
  const manifests = plan.settings.find((file) => path.basename(file.path) === versionNames.manifests);
  if (manifests !== undefined) await placeText(tree, versionNames.manifests, manifests.content, 0o600);
  for (const image of options.images) await placeImage(tree, image);
  await writeArchive(await readDirectory(tree), output, plan.sourceDateEpoch);
  await truncate(output, Math.ceil((await stat(output)).size / hashBlockBytes) * hashBlockBytes);
}

async function placeImage(tree: string, { name, directory, description }: MadeImage): Promise<void> {
  const layer = (JSON.parse(description) as { diffId: string }).diffId.replace('sha256:', '');
  const folder = path.join(versionNames.images, name);
  for (const file of imageDocuments)
    await placeCopy(tree, path.join(folder, file), path.join(directory, file));
  await placeLink(tree, path.join(folder, 'rootfs'), rootfsLink(layer));
  await placeCopy(
    tree,
    path.join(versionNames.layers, `${layer}.tar`),
    path.join(directory, imageFiles.layer),
  );
}
