/** Compiles the small C programs of a node: `native`, which has several jobs, and `pause`. */
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import { run } from '../../base/process/run.ts';
import { findToolchain, type Toolchain } from '../binary/static/toolchain.ts';
import type { BuildContext } from '../context.ts';

export interface NativeOptions extends Pick<BuildContext, 'cache' | 'architecture'> {
  /** Default: that of the user's cache. */
  readonly toolchain?: Toolchain | undefined;
}

/** The paths of the programs. Both are static. */
export interface NativePrograms {
  /**
   * This program chooses its job by the name under which it is started. So the image needs links to it,
   * named `trivet`, `loopback` and `helper`.
   */
  readonly native: string;
  /** The first process of every pod. */
  readonly pause: string;
}

const warnings = ['-Wall', '-Wextra', '-Wshadow', '-Wformat=2', '-Wno-missing-field-initializers', '-Werror'];
const shared = ['-Os', '-std=gnu11', ...warnings, '-static', '-no-pie', '-s', '-Wl,--build-id=none'];
const flags = {
  native: [
    ...shared,
    '-D_GNU_SOURCE',
    '-D_FORTIFY_SOURCE=2',
    '-fstack-protector-strong',
    // The linker then leaves out unused functions.
    '-ffunction-sections',
    '-fdata-sections',
    '-Wl,--gc-sections',
  ],
  pause: [
    ...shared,
    '-nostdlib',
    '-ffreestanding',
    '-fno-stack-protector',
    '-fno-asynchronous-unwind-tables',
    // Vector instructions need an aligned stack, but the kernel does not align it as C functions expect.
    '-mgeneral-regs-only',
    // Make one segment only, because each segment takes at least a page of memory.
    '-Wl,-z,noseparate-code',
  ],
} as const;

const libraries = { native: ['-ljansson'], pause: [] } as const;

/** The folder with the sources of each program. */
const folders = { native: 'source', pause: 'pause' } as const;

/** @throws BuildError `missing-tool`, `command-failed` */
export async function buildNative(options: NativeOptions): Promise<NativePrograms> {
  const { cache, architecture } = options;
  const toolchain = options.toolchain ?? (await findToolchain(architecture));
  const sources = { native: await readSources(folders.native), pause: await readSources(folders.pause) };
  const key = cacheKey({ sources, flags, libraries, toolchain: toolchain.identity });
  const directory = await cached(cache, 'native', key, async (output) => {
    for (const program of ['native', 'pause'] as const) {
      const files = sources[program].map(([name]) => name).filter((name) => name.endsWith('.c'));
      const words = [...flags[program], ...files, ...libraries[program], '-o', path.join(output, program)];
      await run(toolchain.c, words, {
        // With relative names, no path of this machine gets into the program.
        cwd: path.join(import.meta.dirname, folders[program]),
      });
    }
  });
  return { native: path.join(directory, 'native'), pause: path.join(directory, 'pause') };
}

/** Returns the name (relative to the folder) and the content of each source file. */
async function readSources(folder: string): Promise<readonly (readonly [string, string])[]> {
  const directory = path.join(import.meta.dirname, folder);
  const names = (await readdir(directory, { recursive: true })).filter((name) => /\.[ch]$/.test(name)).sort();
  return Promise.all(
    names.map(async (name) => [name, await readFile(path.join(directory, name), 'utf8')] as const),
  );
}
