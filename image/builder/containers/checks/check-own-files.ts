/**
 * Checks what the user adds to an image, for one architecture. Needs no base, so that `trivet recipe check`
 * finds these faults without a download. `check-made-image.ts` checks the rest.
 */
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import { lookUp, newDirectory } from '../../../base/file-tree/file-tree.ts';
import { debianPackagesOf, type RecipeImage } from '../../recipe/images-schema.ts';
import { type ComposeOptions, composeImage } from '../compose-image.ts';
import { placeFile } from '../debian-image.ts';
import type { Libc } from '../inspect-image.ts';
import { checkAddons, checkStartPackage } from '../node/check-packages.ts';
import { projectDirectory } from '../node/node-image.ts';
import type { NodeProject } from '../node/read-project.ts';
import { groups, users } from '../users.ts';
import type { ImageContent } from '../write-image.ts';
import { checkCommand, commandOf, firstCommandOfShell } from './check-command.ts';
import type { Finding } from './findings.ts';
import { type Binary, findForeign, listBinaries, nameBinaries } from './foreign-programs.ts';

/** An image without its base. */
export interface OwnFiles extends ImageContent {
  /** Has `installed` if the tree has the packages of its Node project. */
  readonly image: RecipeImage;
  readonly binaries: readonly Binary[];
}

export interface OwnTarget {
  readonly architecture: Architecture;
  /** Null if the base has not been pulled. */
  readonly libc: Libc | null;
  readonly project: NodeProject | null;
}

export async function readOwnFiles(image: RecipeImage, options: ComposeOptions): Promise<OwnFiles> {
  const root = newDirectory();
  placeFile(root, 'etc/passwd', Buffer.from(users), 0o644);
  placeFile(root, 'etc/group', Buffer.from(groups), 0o644);
  const content = await composeImage({ root, settings: {} }, image, options);
  return { ...content, image, binaries: await listBinaries(root) };
}

export async function checkOwnFiles(
  own: OwnFiles,
  { architecture, libc, project }: OwnTarget,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const foreign = findForeign(own.binaries, architecture, libc);
  if (foreign.length > 0) {
    const isCopied = project === null && foreign.some((one) => one.path.includes('/node_modules/'));
    const advice = isCopied
      ? 'use "node" instead of "folders", which installs the packages for the device'
      : `use builds for ${architecture.name}, or leave the files out`;
    const target = `${architecture.name}${libc === 'musl' ? ' with musl' : ''}`;
    findings.push({
      text: `these files do not run on ${target}: ${nameBinaries(foreign)}: ${advice}`,
      isFatal: false,
    });
  }
  if (project === null) return findings;
  const command = commandOf(own.settings);
  return [
    ...findings,
    ...checkStartPackage(project, firstCommandOfShell(command)[0] ?? command[0] ?? ''),
    ...(await checkAddons(
      project,
      { architecture, libc: libc ?? 'glibc' },
      own.image.installed ? own : null,
    )),
  ];
}

/** Checks the command as far as it consists of the user's files. */
export async function checkOwnCommand(
  own: OwnFiles,
  architecture: Architecture,
): Promise<readonly Finding[]> {
  const { image, root } = own;
  // A pulled base can have files in /app too, and a link can lead into the base.
  const isComplete = (file: string): boolean =>
    image.node !== undefined &&
    image.from === undefined &&
    file.startsWith(`${projectDirectory}/`) &&
    (image.installed !== undefined || !file.includes('/node_modules/')) &&
    [file, path.posix.dirname(file)].every((one) => lookUp(root, one)?.kind !== 'link');
  const isDebian = debianPackagesOf(image) !== undefined;
  const text = await checkCommand(own, { architecture, made: null, isComplete, isDebian });
  return text === null ? [] : [{ text, isFatal: true }];
}
