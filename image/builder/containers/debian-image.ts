/**
 * Makes the base of a container image from Debian packages. The packages'
 * installation scripts never run, and documentation is left out, as in the appliance's root file system.
 */

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { applyArchive } from '../../base/file-tree/apply-archive.ts';
import { contentBytes } from '../../base/file-tree/content.ts';
import {
  type DirectoryNode,
  type LinkNode,
  lookUp,
  newDirectory,
  ownedByRoot,
  place,
} from '../../base/file-tree/file-tree.ts';
import { readDebPart } from '../packages/archives/deb.ts';
import { authorityFiles, joinAuthorities } from '../packages/authorities.ts';
import { searchPath } from './run-settings.ts';
import { groups, users } from './users.ts';
import type { ImageContent } from './write-image.ts';

export interface DebianImageOptions {
  /** The paths of the packages' files, dependencies included. */
  readonly packageFiles: readonly string[];
  /** A directory for the unpacked archives. They must stay until the image has been written. */
  readonly workDirectory: string;
}

const directories: Readonly<Record<string, number>> = {
  dev: 0o755,
  etc: 0o755,
  proc: 0o755,
  root: 0o700,
  run: 0o755,
  sys: 0o755,
  tmp: 0o1777,
  var: 0o755,
  'var/tmp': 0o1777,
};
/** Top-level directories that are links into /usr, such as /bin. */
const mergedDirectories = ['bin', 'sbin', 'lib', 'lib64'];
/** Documentation is left out, except the copyright files: an image must not be distributed without them. */
const documentation =
  /^usr\/share\/((man|info|lintian|locale|bash-completion|bug)(\/|$)|doc\/[^/]+\/(?!copyright$))/;

export async function makeDebianImage(options: DebianImageOptions): Promise<ImageContent> {
  const { packageFiles, workDirectory } = options;
  const root = newSystem();
  for (const [index, file] of packageFiles.entries()) {
    const archive = path.join(workDirectory, `${index}.tar`);
    await writeFile(archive, await readDebPart(file, 'data'));
    applyArchive(root, archive, { keepsDirectoryLinks: true });
  }
  leaveOutDocumentation(root, '');
  await placeAuthorities(root);
  for (const [name, text] of [
    ['etc/passwd', users],
    ['etc/group', groups],
  ] as const)
    if (lookUp(root, name) === undefined) placeFile(root, name, Buffer.from(text), 0o644);
  return { root, settings: { Entrypoint: [], Env: [`PATH=${searchPath}`], WorkingDir: '/' } };
}

function newSystem(): DirectoryNode {
  const root = newDirectory();
  for (const [name, mode] of Object.entries(directories)) place(root, name, newDirectory(ownedByRoot(mode)));
  for (const name of mergedDirectories) {
    const link: LinkNode = { kind: 'link', ownership: ownedByRoot(0o777), target: `usr/${name}` };
    place(root, `usr/${name}`, newDirectory());
    place(root, name, link);
  }
  return root;
}

async function placeAuthorities(root: DirectoryNode): Promise<void> {
  const sources = lookUp(root, authorityFiles.sources);
  if (sources?.kind !== 'directory') return;
  const bundle = await joinAuthorities([...sources.entries.keys()], async (name) => {
    const node = sources.entries.get(name);
    return node?.kind === 'file' ? await readText(contentBytes(node.content)) : '';
  });
  placeFile(root, authorityFiles.bundle, Buffer.from(bundle), 0o644);
}

function leaveOutDocumentation(directory: DirectoryNode, above: string): void {
  for (const [name, node] of directory.entries) {
    const place = `${above}${name}`;
    if (documentation.test(place)) directory.entries.delete(name);
    else if (node.kind === 'directory') leaveOutDocumentation(node, `${place}/`);
  }
}

export function placeFile(root: DirectoryNode, name: string, bytes: Uint8Array, mode: number): void {
  place(root, name, { kind: 'file', ownership: ownedByRoot(mode), content: { bytes } });
}
