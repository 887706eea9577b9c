/** Checks what depends on the base of a finished image: its command, and the start of a Node project. */

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { applyArchive } from '../../../base/file-tree/apply-archive.ts';
import { newDirectory } from '../../../base/file-tree/file-tree.ts';
import type { BuildContext } from '../../context.ts';
import type { Package } from '../../packages/package.ts';
import { debianPackagesOf, type RecipeImage } from '../../recipe/images-schema.ts';
import { checkNodeVersion } from '../node/check-packages.ts';
import { checkStart } from '../node/check-start.ts';
import { readProject } from '../node/read-project.ts';
import { environmentOf } from '../run-settings.ts';
import { imageFiles, type RunSettings } from '../write-image.ts';
import { checkCommand } from './check-command.ts';
import type { Finding } from './findings.ts';

export interface MadeOptions extends Pick<BuildContext, 'architecture' | 'recipeDirectory'> {
  /** The directory with the files of `writeImage`. It is read each time, so a cached image is checked too. */
  readonly directory: string;
  readonly packages: readonly Package[];
}

export async function checkMadeImage(image: RecipeImage, options: MadeOptions): Promise<readonly Finding[]> {
  if ((image.debian ?? image.from ?? image.node ?? image.build) === undefined) return [];
  const { directory, architecture, packages, recipeDirectory } = options;
  const root = newDirectory();
  applyArchive(root, path.join(directory, imageFiles.layer), { keepsDirectoryLinks: false });
  const settings: RunSettings = JSON.parse(
    await readFile(path.join(directory, imageFiles.config), 'utf8'),
  ).config;
  const text = await checkCommand(
    { root, settings },
    {
      // `checkOwnCommand` has compared the user's programs with the recipe's architectures.
      architecture: image.build === undefined ? null : architecture,
      made: architecture,
      isComplete: () => true,
      isDebian: debianPackagesOf(image) !== undefined,
    },
  );
  // A pod often replaces a command that the recipe has not chosen, or mounts its script.
  const findings = text === null ? [] : [{ text, isFatal: (image.command ?? image.node) !== undefined }];
  if (image.node === undefined) return findings;
  if (text === null) findings.push(...(await checkStart({ root, settings }, image.uses ?? [])));
  const named =
    packages.find(({ name }) => name === 'nodejs')?.version ?? environmentOf(settings).NODE_VERSION;
  const version = /\d+\.\d+\.\d+/.exec(named ?? '')?.[0];
  if (version === undefined) return findings;
  const project = await readProject(path.resolve(recipeDirectory, image.node.source));
  return [...findings, ...checkNodeVersion(project, version)];
}
