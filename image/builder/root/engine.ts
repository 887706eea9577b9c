/**
 * Packs the large programs of the container engine into a file system of their own, `engine.erofs`, which
 * `usr-lib-trivet-engine.mount` mounts. LZMA makes them small but takes long, so the result is cached.
 */
import { rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import { newDirectory, ownedByRoot, place } from '../../base/file-tree/file-tree.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import type { BuildContext } from '../context.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import { runTool } from '../tools/tools.ts';
import { placeCopy, placeLink } from './place.ts';

/** The programs to pack. `contents.txt` lists them too, so that the image gets their libraries. */
const programs = ['usr/bin/containerd', 'usr/bin/containerd-shim-runc-v2'];
/** Where the device mounts the file system. */
const mountPoint = 'usr/lib/trivet/engine';
/** The file system's place in the image. */
export const engineFile = `${mountPoint}.erofs`;

const mkfsOptions = [
  // The kernel allocates memory for one dictionary per processor, so the dictionary is small.
  '-zlzma,level=6,dictsize=262144',
  // To read one byte, the kernel decompresses a whole block of this size.
  '-C65536',
  // Nothing looks for this file system by its UUID.
  '-U00000000-0000-0000-0000-000000000000',
  '--tar=f',
  '--quiet',
];

export interface PackedProgram {
  /** The path in the Debian package. In the image, this is a link to `mountedAt`. */
  readonly program: string;
  /** The path on a device that has mounted the file system, relative to the root. */
  readonly mountedAt: string;
  /** The file on the builder's disk. */
  readonly source: string;
}

export function packedPrograms(packageTree: string): readonly PackedProgram[] {
  return programs.map((program) => ({
    program,
    mountedAt: path.join(mountPoint, path.basename(program)),
    source: path.join(packageTree, program),
  }));
}

/** Returns the path of the file system. Its directory is named by the hash of everything that affects it. */
export async function packEngine(context: Pick<BuildContext, 'cache' | 'tools' | 'packageTree'>) {
  const { cache, tools, packageTree } = context;
  const packed = packedPrograms(packageTree);
  const key = cacheKey({
    programs: await Promise.all(packed.map(({ source }) => sha256OfFile(source))),
    // The name of this directory depends on the versions of all tools and of their libraries.
    tools: path.basename(tools.tree),
    sourceDateEpoch: tools.sourceDateEpoch,
    mkfsOptions,
  });
  const name = path.basename(engineFile);
  const directory = await cached(cache, 'engine', key, async (output) => {
    const root = newDirectory();
    for (const { program, source } of packed) {
      const content = { file: source, offset: 0, sizeBytes: (await stat(source)).size };
      place(root, path.basename(program), { kind: 'file', ownership: ownedByRoot(0o755), content });
    }
    const archive = path.join(output, 'engine.tar');
    await writeArchive(root, archive, tools.sourceDateEpoch);
    const date = `-T${tools.sourceDateEpoch}`;
    await runTool(tools, 'mkfs.erofs', [...mkfsOptions, date, path.join(output, name), archive]);
    await rm(archive);
  });
  return path.join(directory, name);
}

/** Replaces the programs in a tree by the file system that `packEngine` has made, and by links into it. */
export async function placeEngine(tree: string, engine: string): Promise<void> {
  await placeCopy(tree, engineFile, engine);
  for (const program of programs) {
    const target = path.join(mountPoint, path.basename(program));
    await placeLink(tree, program, path.relative(path.dirname(program), target));
  }
}
