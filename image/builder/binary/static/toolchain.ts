/**
 * Runs Debian's GCC from unpacked packages. Its programs are for the host, and its headers and libraries are
 * the target's own packages. So a native compiler and a cross compiler read and link the same files.
 */
import { chmod, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import { type Cache, cached, cacheKey, openCache } from '../../../base/cache/cache.ts';
import type { Package } from '../../packages/package.ts';
import { type PackageRequest, provideAnyVersion } from '../../packages/request.ts';
import { unpackPackages } from '../../packages/unpack.ts';
import { hostArchitecture, loaderCommand } from '../../tools/tools.ts';

export interface Toolchain {
  /** The paths of the C and C++ compilers. */
  readonly c: string;
  readonly cxx: string;
  /** Changes with the packages, and with the way in which their programs are started. */
  readonly identity: string;
  /** The packages whose code gets into programs, and the directory with their files. */
  readonly linked: { readonly tree: string; readonly packages: readonly Package[] };
}

export interface ToolchainPackages {
  readonly compiler: readonly Package[];
  readonly libraries: readonly Package[];
}

const gccVersion = 14;
/** The programs of `native/` need it. A lock file may lack it. */
export const jsonLibrary = 'libjansson-dev';
const linkedNames = ['libc6-dev', `libgcc-${gccVersion}-dev`, `libstdc++-${gccVersion}-dev`, jsonLibrary];

export function compilerRequest(host: Architecture, target: Architecture): PackageRequest {
  return {
    architecture: host.debian,
    names: [`g++-${gccVersion}-${target.multiarch.replace('_', '-')}`],
    // Leave out the libraries for the target, and the sanitizers.
    keeps: (name) => !/-(cross|dev)$|san\d+$/.test(name),
  };
}

export function librariesRequest(target: Architecture): PackageRequest {
  // The last two packages have the licence texts of the others.
  const names = [...linkedNames, 'linux-libc-dev', `gcc-${gccVersion}-base`, 'base-files'];
  return { architecture: target.debian, names, keeps: (name) => names.includes(name) };
}

/** Provides a toolchain for work without a lock file. It needs the network only the first time. */
export async function findToolchain(target: Architecture, cache = openCache()): Promise<Toolchain> {
  return openToolchain(cache, target, {
    compiler: await provideAnyVersion(cache, compilerRequest(hostArchitecture, target)),
    libraries: await provideAnyVersion(cache, librariesRequest(target)),
  });
}

/** The packages must be in the cache. */
export async function openToolchain(
  cache: Cache,
  target: Architecture,
  { compiler, libraries }: ToolchainPackages,
): Promise<Toolchain> {
  const programs = await unpackPackages(cache, compiler);
  const tree = await unpackPackages(cache, libraries);
  // The scripts find the cache by their own path, because containers can mount it in different places.
  const inScript = (directory: string): string => `$cache/${path.relative(cache.directory, directory)}`;
  const scripts = Object.entries(commandsOf(target, inScript(programs), inScript(tree))).map(
    // The caller's options come first, so that its directories are searched first.
    ([name, [program = '', ...options]]) =>
      [name, scriptOf([...loaderCommand(inScript(programs)), program, '$@', ...options])] as const,
  );
  const identity = cacheKey(scripts);
  const directory = await cached(cache, 'compilers', identity, async (output) => {
    for (const [name, text] of scripts) {
      await writeFile(path.join(output, name), text);
      await chmod(path.join(output, name), 0o755);
    }
  });
  const linked = { tree, packages: libraries.filter(({ name }) => linkedNames.includes(name)) };
  return { c: path.resolve(directory, 'gcc'), cxx: path.resolve(directory, 'g++'), identity, linked };
}

/** The compilers, and the programs that they start. GCC finds the scripts for those through `-B`. */
function commandsOf(target: Architecture, programs: string, root: string): Record<string, readonly string[]> {
  const { multiarch } = target;
  const kind = target.name === hostArchitecture.name ? 'gcc' : 'gcc-cross';
  const internal = `${programs}/usr/libexec/${kind}/${multiarch}/${gccVersion}`;
  const prefix = `${programs}/usr/bin/${multiarch}`;
  const [runtime, include] = [`${root}/usr/lib/gcc/${multiarch}/${gccVersion}`, `${root}/usr/include`];
  const cxxHeaders = [`${include}/c++/${gccVersion}`, `${include}/${multiarch}/c++/${gccVersion}`];
  const options = [
    ...['$here', runtime, `${root}/usr/lib/${multiarch}`].map((directory) => `-B${directory}/`),
    `--sysroot=${root}`,
    `-ffile-prefix-map=${root}=`,
    '-fno-use-linker-plugin',
    // A cross compiler would also search the host's headers.
    '-nostdinc',
    ...[`${runtime}/include`, `${include}/${multiarch}`, include].map((name) => `-isystem${name}`),
  ];
  return {
    gcc: [`${prefix}-gcc-${gccVersion}`, ...options],
    'g++': [`${prefix}-g++-${gccVersion}`, ...cxxHeaders.map((name) => `-isystem${name}`), ...options],
    cc1: [`${internal}/cc1`],
    cc1plus: [`${internal}/cc1plus`],
    collect2: [`${internal}/collect2`],
    as: [`${prefix}-as`],
    ld: [`${prefix}-ld.bfd`],
  };
}

function scriptOf(words: readonly string[]): string {
  return `#!/bin/sh
here=\${0%/*}
cache=\${here%/*/*}
exec ${words.map((word) => `"${word}"`).join(' ')}
`;
}
