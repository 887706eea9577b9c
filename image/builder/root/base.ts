/**
 * Builds the base of the root file system: the files that `contents.txt` selects, the libraries that they
 * need, the kernel modules, the packed container engine, and the files in `files/` and
 * `image/builder/units/`. The result is cached. It depends only on the base packages, the kernel modules, the
 * packed engine, whether the data partition is encrypted, the guest agents, the addons' needs, and the files
 * that `digestOfSources` reads.
 */

import { createHash } from 'node:crypto';
import { lstat, readFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import type { BuildContext } from '../context.ts';
import type { GuestAgent } from '../recipe/guest-agents.ts';
import { addonFolders, addonInputs, placeAddonFiles, selectAddonPrograms } from './addon-files.ts';
import { placePublicAuthorities } from './certificates.ts';
import { placeEngine } from './engine.ts';
import { guestFileDirectories, placeGuestAgents } from './guests/place-guest-agents.ts';
import { addLibraries } from './libraries.ts';
import { parseAssignments, readList } from './list-file.ts';
import { type KernelModules, kernelFileOf, moduleDirectory } from './modules.ts';
import { placeCopy, placeLink, placeText, placeTree } from './place.ts';
import { listTree, selectPaths } from './select.ts';
import { placeExpectedFiles, placeSkeleton } from './skeleton.ts';

const ownFiles = fileURLToPath(new URL('./files', import.meta.url));
const encryptedFiles = fileURLToPath(new URL('./encrypted-data/files', import.meta.url));
const units = fileURLToPath(new URL('../units', import.meta.url));

/** The directory in the image for each directory of image/builder/units/. */
const unitDirectories: Readonly<Record<string, string>> = {
  system: 'usr/lib/systemd/system',
  network: 'usr/lib/systemd/network',
  'repart.d': 'usr/lib/repart.d',
  'udev.rules.d': 'usr/lib/udev/rules.d',
  'tmpfiles.d': 'usr/lib/tmpfiles.d',
  'journald.conf.d': 'usr/lib/systemd/journald.conf.d',
  'networkd.conf.d': 'usr/lib/systemd/networkd.conf.d',
  'resolved.conf.d': 'usr/lib/systemd/resolved.conf.d',
  'timesyncd.conf.d': 'usr/lib/systemd/timesyncd.conf.d',
  'system.conf.d': 'usr/lib/systemd/system.conf.d',
};

/** Directories of this project whose files go into the image. `target` is the directory in the image. */
export const ownFileDirectories: readonly (readonly [directory: string, target: string])[] = [
  [ownFiles, ''],
  [encryptedFiles, ''],
  ...addonFolders.map(({ directory, target }) => [directory, target] as const),
  ...guestFileDirectories.map((directory) => [directory, ''] as const),
  ...Object.entries(unitDirectories).map(([name, target]) => [path.join(units, name), target] as const),
];

export interface BaseOptions
  extends Pick<BuildContext, 'cache' | 'architecture' | 'packageTree' | 'encryptsData'> {
  readonly modules: KernelModules;
  /** The firmware files in `packageTree`, by their paths in the root. */
  readonly firmware: Readonly<Record<string, string>>;
  /** The modules that trivet-modules.service loads. */
  readonly loadedAtBoot: readonly string[];
  /** The path of the file system with the container engine's programs. */
  readonly engine: string;
  readonly guestAgents?: readonly GuestAgent[];
}

/** Returns the path of the finished tree. Do not change the tree, because it is in the cache. */
export async function buildBase(options: BaseOptions): Promise<string> {
  const key = cacheKey({
    packages: path.basename(options.packageTree),
    modules: path.basename(options.modules.tree),
    firmware: Object.keys(options.firmware),
    loadedAtBoot: options.loadedAtBoot,
    engine: path.basename(path.dirname(options.engine)),
    guestAgents: options.guestAgents ?? [],
    addonInputs,
    sources: await digestOfSources(),
    ...(options.encryptsData ? { encryptsData: true } : {}),
  });
  return cached(options.cache, 'base', key, (tree) => composeBase(tree, options));
}

async function composeBase(tree: string, options: BaseOptions): Promise<void> {
  const { architecture, packageTree, modules } = options;
  await placeSkeleton(tree);
  const lists = ['contents.txt', ...(options.encryptsData ? ['encrypted-data/contents.txt'] : [])];
  const available = await listTree(packageTree);
  const selected = [...selectAddonPrograms(available)];
  for (const list of lists) {
    const contents = await readList(new URL(list, import.meta.url));
    selected.push(...selectPaths(available, contents, architecture, list));
  }
  for (const file of selected) await placeCopy(tree, file, path.join(packageTree, file));
  await addLibraries(tree, selected, [packageTree], architecture);
  await placeEngine(tree, options.engine);
  // Charts look up the kernel's features in this file.
  const features = kernelFileOf(packageTree, modules.kernelVersion, 'config');
  await placeCopy(tree, `boot/config-${modules.kernelVersion}`, features);
  await placeTree(
    moduleDirectory(tree, modules.kernelVersion),
    moduleDirectory(modules.tree, modules.kernelVersion),
  );
  for (const [file, source] of Object.entries(options.firmware)) await placeCopy(tree, file, source);
  if (options.loadedAtBoot.length > 0)
    await placeText(tree, 'usr/lib/trivet/modules.env', `MODULES="${options.loadedAtBoot.join(' ')}"\n`);
  await placeOwnFiles(tree);
  await placeAddonFiles(tree);
  await placeExpectedFiles(tree);
  await placeGuestAgents(tree, packageTree, { architecture, guestAgents: options.guestAgents ?? [] });
  await placePublicAuthorities(tree, packageTree);
  if (!options.encryptsData) return;
  await placeTree(tree, encryptedFiles);
  await placeUnitLinks(tree, new URL('./encrypted-data/wants.txt', import.meta.url));
}

async function placeOwnFiles(tree: string): Promise<void> {
  await placeTree(tree, ownFiles);
  await placeText(tree, 'etc/shadow', await readFile(path.join(ownFiles, 'etc/shadow'), 'utf8'), 0o600);
  for (const [name, place] of Object.entries(unitDirectories))
    await placeTree(path.join(tree, place), path.join(units, name));
  await placeUnitLinks(tree, pathToFileURL(path.join(units, 'wants.txt')));
  const systemd = unitDirectories.system!;
  await placeLink(tree, path.join(systemd, 'default.target'), 'multi-user.target');
  // The initrd bind-mounts a file with the machine's id here.
  await placeText(tree, 'etc/machine-id', '');
  await placeLink(tree, 'etc/mtab', '../proc/self/mounts');
  // systemd-resolved writes the file to which this link points.
  await placeLink(tree, 'etc/resolv.conf', '../run/systemd/resolve/resolv.conf');
}

async function placeUnitLinks(tree: string, list: URL): Promise<void> {
  const systemd = unitDirectories.system!;
  const text = await readFile(list, 'utf8');
  for (const [target, names] of parseAssignments(text)) {
    for (const name of names)
      await placeLink(tree, path.join(systemd, `${target}.wants`, name), `../${name}`);
  }
}

/**
 * Returns a digest of the names, contents and modes of all files in image/builder/root and
 * image/builder/units, without tests, and of the addons' units and scripts.
 */
async function digestOfSources(): Promise<string> {
  const hash = createHash('sha256');
  for (const directory of [path.dirname(ownFiles), units, ...addonFolders.map((one) => one.directory)]) {
    for (const file of await listTree(directory)) {
      if (file.endsWith('.test.ts')) continue;
      const source = path.join(directory, file);
      // Include the executable bits, because the copies in the image keep them.
      const { mode } = await lstat(source);
      hash.update(`${file}\0${mode & 0o111}\0`).update(await readFile(source));
    }
  }
  return hash.digest('hex');
}
