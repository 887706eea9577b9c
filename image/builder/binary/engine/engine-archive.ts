/**
 * Writes the archive with the container engine for `trivet install --engine`: the programs that an appliance
 * has, from the same Debian packages, with all their libraries, and the container images of the addons.
 */

import { chmod, copyFile, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import { extractAddonImages } from '../../containers/addon-images.ts';
import type { BuildContext } from '../../context.ts';
import { openApt, updateLists } from '../../packages/apt.ts';
import { enginePackages } from '../../packages/base-packages.ts';
import { fetchPackages } from '../../packages/fetch.ts';
import { resolvePackages } from '../../packages/resolve.ts';
import { unpackPackages } from '../../packages/unpack.ts';
import { addCopyrights } from '../../root/copyrights.ts';
import { addLibraries } from '../../root/libraries.ts';
import { placeDirectory } from '../../root/place.ts';
import { writeArchive } from '../write-archive.ts';
import { relocateLoader, relocateProgram } from './relocate.ts';

export interface EngineArchiveOptions extends Pick<BuildContext, 'architecture' | 'cache'> {
  /** The archive's path; a `.tar.gz`, because every system can open it. */
  readonly output: string;
}

const enginePrograms = [
  'usr/bin/containerd',
  'usr/bin/containerd-shim-runc-v2',
  'usr/bin/crun',
  'usr/sbin/nft',
  'usr/bin/ip',
  'usr/bin/wg',
  'usr/bin/wireguard-go',
  'usr/sbin/haproxy',
];
/**
 * Node's names of the architectures. `trivet install` compares the name in the archive with `process.arch`.
 */
const nodeNames = { x86_64: 'x64', arm64: 'arm64' } as const;

export async function writeEngineArchive(options: EngineArchiveOptions): Promise<void> {
  const { architecture, cache, output } = options;
  const apt = await openApt(cache, architecture.debian);
  await updateLists(apt, false);
  const found = await resolvePackages(apt, cache, enginePackages);
  await fetchPackages(cache, found, { offline: false, apt: async () => apt });
  const packageTree = await unpackPackages(cache, found);
  await using work = await temporaryDirectory(cache, 'packaging');
  const tree = work.directory;
  await placeEngine(tree, packageTree, architecture);
  await addCopyrights(tree, [{ tree: packageTree, packages: found.map(({ name }) => name) }]);
  await extractAddonImages({ cache, architecture }, apt, path.join(tree, 'images'));
  const named = found.filter(({ name }) => enginePackages.includes(name));
  const packages = Object.fromEntries(named.map(({ name, version }) => [name, version]));
  const description = { architecture: nodeNames[architecture.name], packages };
  await writeFile(path.join(tree, 'engine.json'), `${JSON.stringify(description, null, 2)}\n`);
  // `trivet install` reads the description before it unpacks the archive.
  const rest = (await readdir(tree)).filter((name) => name !== 'engine.json').sort();
  await writeArchive(output, tree, ['engine.json', ...rest]);
}

/** Creates `bin`, `lib` and `ld`, the dynamic loader. */
export async function placeEngine(
  tree: string,
  packageTree: string,
  architecture: Architecture,
  more: readonly string[] = [],
): Promise<void> {
  const programs = [...enginePrograms, ...more];
  const names = programs.map((program) => path.join('bin', path.basename(program)));
  await placeDirectory(tree, 'bin');
  for (const [index, program] of programs.entries())
    await copyFile(path.join(packageTree, program), path.join(tree, names[index]!));
  await addLibraries(tree, names, [packageTree], architecture);
  for (const name of names) {
    const file = path.join(tree, name);
    await writeFile(file, relocateProgram(await readFile(file), name));
    await chmod(file, 0o755);
  }
  const libraries = path.join('usr/lib', architecture.multiarch);
  const loader = path.join(packageTree, libraries, path.basename(architecture.loader));
  await writeFile(path.join(tree, 'ld'), relocateLoader(await readFile(loader), architecture));
  await chmod(path.join(tree, 'ld'), 0o755);
  await rename(path.join(tree, libraries), path.join(tree, 'lib'));
  const rest = await readdir(path.join(tree, 'usr/lib'));
  if (rest.length > 0) throw new Error(`The libraries are in unexpected directories: ${rest.join(', ')}`);
  await rm(path.join(tree, 'usr/lib'), { recursive: true });
}
