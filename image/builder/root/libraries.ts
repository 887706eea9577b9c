/**
 * Copies libraries from the unpacked packages into a tree, for the programs in this tree. A missing library
 * is an error here, because otherwise the program would fail only on the device.
 */
import { existsSync } from 'node:fs';
import { lstat, open, readFile, readlink } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { type ElfNeeds, readElfNeeds } from '../../base/formats/elf/dynamic.ts';
import { placeCopy } from './place.ts';

/**
 * The directories in which the loader finds libraries in the image, relative to the root. The second one has
 * systemd's private libraries. Only systemd's programs search that directory, through their RUNPATH.
 */
function libraryDirectories(architecture: Architecture): readonly string[] {
  return [
    `usr/lib/${architecture.multiarch}`,
    `usr/lib/${architecture.multiarch}/systemd`,
    'usr/lib64',
    'usr/lib',
  ];
}

/**
 * Adds to `tree` every library that the files in `paths` need, and the libraries that those need in turn.
 * @param sources trees of unpacked packages, searched in this order.
 */
export async function addLibraries(
  tree: string,
  paths: readonly string[],
  sources: readonly string[],
  architecture: Architecture,
): Promise<void> {
  const queue = [...paths];
  const done = new Set<string>();
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    if (done.has(next)) continue;
    done.add(next);
    const file = path.join(tree, next);
    const status = await lstat(file);
    if (status.isSymbolicLink()) {
      queue.push(...(await followLink(tree, next, sources)));
      continue;
    }
    const needs = await readNeeds(file);
    for (const name of needs?.libraries ?? []) {
      queue.push(await addLibrary(tree, name, next, sources, architecture));
    }
  }
}

/**
 * Copies the target of a link into the tree, and returns the path of the copy. Returns an empty list if
 * nothing is copied: the tree already has the target, the target is a directory, or no package has it.
 */
async function followLink(tree: string, relative: string, sources: readonly string[]): Promise<string[]> {
  const target = await readlink(path.join(tree, relative));
  const resolved = path.normalize(
    target.startsWith('/') ? target.slice(1) : path.join(path.dirname(relative), target),
  );
  if (existsSync(path.join(tree, resolved))) return [];
  const source = sources.find((candidate) => existsSync(path.join(candidate, resolved)));
  if (source === undefined) return [];
  if ((await lstat(path.join(source, resolved))).isDirectory()) return [];
  await placeCopy(tree, resolved, path.join(source, resolved));
  return [resolved];
}

async function addLibrary(
  tree: string,
  name: string,
  neededBy: string,
  sources: readonly string[],
  architecture: Architecture,
): Promise<string> {
  const places = libraryDirectories(architecture).map((directory) => path.join(directory, name));
  const present = places.find((place) => existsSync(path.join(tree, place)));
  if (present !== undefined) return present;
  for (const source of sources) {
    const found = places.find((place) => existsSync(path.join(source, place)));
    if (found === undefined) continue;
    await placeCopy(tree, found, path.join(source, found));
    return found;
  }
  throw new BuildError(
    'packages',
    `/${neededBy} needs the library ${name}, and no package of this image has it: add the package that has it to "packages" in the recipe.`,
  );
}

/** Returns null if the file is not ELF. Most files are not, so this reads only their first bytes. */
async function readNeeds(file: string): Promise<ElfNeeds | null> {
  await using handle = await open(file);
  const { buffer: start } = await handle.read(Buffer.alloc(4));
  if (start.toString('latin1') !== '\x7fELF') return null;
  return readElfNeeds(await readFile(file));
}
