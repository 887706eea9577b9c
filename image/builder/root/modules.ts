/** Selects kernel modules by name, with all their dependencies, and decompresses them. */
import { createHash, hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { readdir, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { withModuleSignature } from '../signing/module-signature.ts';
import { runTool, type Tools } from '../tools/tools.ts';
import {
  canonical,
  closure,
  indexTables,
  type ModuleIndex,
  moduleName,
  parseDependencies,
  parseIndex,
} from './module-index.ts';
import { placeCopy, placeDirectory, placeText } from './place.ts';
import { listTree } from './select.ts';

export interface KernelModules {
  readonly kernelVersion: string;
  /** The directory that contains `usr/lib/modules/VERSION/` with decompressed modules and depmod's tables. */
  readonly tree: string;
  /**
   * For each module in `tree`, the modules that must be loaded before it, in loading order. Keys and values
   * are paths below `usr/lib/modules/VERSION/`.
   */
  readonly dependencies: ReadonlyMap<string, readonly string[]>;
  /** Returns the key in `dependencies` of the module with this name. `-` and `_` in names are equal. */
  readonly pathOf: (name: string) => string | undefined;
}

/** A module from outside the kernel. It replaces the kernel's module of the same name. */
export interface ExternalModule {
  readonly name: string;
  readonly content: Buffer;
  readonly signature: Uint8Array;
}

/** Lists the signatures of the external modules again, so that a rebuild without keys finds them. */
export const signaturesFile = 'updates/signatures.txt';

/**
 * Provides the named modules and their dependencies from a tree of unpacked packages, which must contain
 * exactly one kernel.
 */
export async function selectModules(
  cache: Cache,
  tools: Tools,
  packageTree: string,
  names: readonly string[],
  external: readonly ExternalModule[] = [],
): Promise<KernelModules> {
  const kernelVersion = await kernelVersionOf(packageTree);
  const signed = external.flatMap(({ content, signature }) => [
    hash('sha256', content),
    hash('sha256', signature),
  ]);
  const key = cacheKey({
    kernel: await kernelKey(tools, packageTree),
    names,
    ...(signed.length > 0 && { signed }),
  });
  const tree = await cached(cache, 'modules', key, async (output) => {
    await placeExternal(moduleDirectory(output, kernelVersion), external);
    const ofKernel = names.filter((name) => !external.some((one) => one.name === canonical(name)));
    await unpackModules(
      tools,
      packageTree,
      await readModuleIndex(cache, tools, packageTree),
      ofKernel,
      output,
    );
  });
  const directory = moduleDirectory(tree, kernelVersion);
  const dependencies = parseDependencies(await readFile(path.join(directory, 'modules.dep'), 'utf8'));
  const byName = new Map([...dependencies.keys()].map((file) => [moduleName(file), file] as const));
  return { kernelVersion, tree, dependencies, pathOf: (name) => byName.get(canonical(name)) };
}

export async function kernelVersionOf(packageTree: string): Promise<string> {
  const versions = await readdir(path.join(packageTree, 'usr/lib/modules'));
  if (versions.length !== 1) {
    throw new BuildError(
      'packages',
      `The packages contain ${versions.length} kernels instead of one: ${versions.join(', ')}`,
    );
  }
  return versions[0]!;
}

/** Returns the files of the named modules in loading order, dependencies first. Built-in ones have none. */
export function filesOf(modules: KernelModules, names: readonly string[]): readonly string[] {
  const files = names
    .flatMap((name) => modules.pathOf(name) ?? [])
    .flatMap((file) => [...modules.dependencies.get(file)!, file]);
  const directory = moduleDirectory(modules.tree, modules.kernelVersion);
  return [...new Set(files)].map((file) => path.join(directory, file));
}

/** Runs depmod once for each kernel, because it must decompress every module. */
export async function readModuleIndex(cache: Cache, tools: Tools, packageTree: string): Promise<ModuleIndex> {
  const kernelVersion = await kernelVersionOf(packageTree);
  const tables = await cached(cache, 'module-index', await kernelKey(tools, packageTree), async (output) => {
    const source = moduleDirectory(packageTree, kernelVersion);
    const all = moduleDirectory(output, kernelVersion);
    for (const file of await listTree(source)) {
      if (file !== 'build' && file !== 'source')
        await placeCopy(all, file, path.join(source, file), { shared: true });
    }
    await runDepmod(tools, output, kernelVersion);
    for (const table of indexTables)
      await rename(path.join(all, `modules.${table}`), path.join(output, table));
    await rm(path.join(output, 'usr'), { recursive: true });
  });
  return parseIndex((table) => readFileSync(path.join(tables, table), 'utf8'));
}

/** A kernel contains its package's version, so it also identifies its modules. */
async function kernelKey(tools: Tools, packageTree: string): Promise<string> {
  const kernel = kernelFileOf(packageTree, await kernelVersionOf(packageTree), 'vmlinuz');
  const digest = createHash('sha256');
  for (const file of [kernel, path.join(tools.tree, 'usr/bin/kmod')]) digest.update(await readFile(file));
  return cacheKey(digest.digest('hex'));
}

async function placeExternal(directory: string, modules: readonly ExternalModule[]): Promise<void> {
  if (modules.length === 0) return;
  for (const { name, content, signature } of modules)
    await placeText(directory, `updates/${name}.ko`, withModuleSignature(content, signature));
  const lines = modules.map(({ signature }) => `${Buffer.from(signature).toString('base64')}\n`);
  await placeText(directory, signaturesFile, lines.join(''));
}

async function unpackModules(
  tools: Tools,
  packageTree: string,
  index: ModuleIndex,
  names: readonly string[],
  output: string,
): Promise<void> {
  const kernelVersion = await kernelVersionOf(packageTree);
  const source = moduleDirectory(packageTree, kernelVersion);
  const wanted = closure(index.dependencies, index.softDependencies, names, index.builtin);
  const target = moduleDirectory(output, kernelVersion);
  for (const file of wanted) await placeCopy(target, file, path.join(source, file));
  const packed = wanted.filter((file) => file.endsWith('.xz')).map((file) => path.join(target, file));
  if (packed.length > 0) await runTool(tools, 'xz', ['--decompress', ...packed]);
  for (const table of ['modules.builtin', 'modules.builtin.modinfo', 'modules.order']) {
    await placeCopy(target, table, path.join(source, table));
  }
  await runDepmod(tools, output, kernelVersion);
  await placeDirectory(output, 'usr/lib/modules');
}

function runDepmod(tools: Tools, tree: string, kernelVersion: string) {
  return runTool(tools, 'depmod', ['-C', '/dev/null', '-b', tree, '-m', '/usr/lib/modules', kernelVersion]);
}

export function moduleDirectory(tree: string, kernelVersion: string): string {
  return path.join(tree, 'usr/lib/modules', kernelVersion);
}

/** Newer packages have these files beside the modules. */
export function kernelFileOf(packageTree: string, kernelVersion: string, name: 'vmlinuz' | 'config'): string {
  const inBoot = path.join(packageTree, 'boot', `${name}-${kernelVersion}`);
  return existsSync(inBoot) ? inBoot : path.join(moduleDirectory(packageTree, kernelVersion), name);
}
