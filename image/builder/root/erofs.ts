/**
 * Turns a tree of files into an erofs file system and its dm-verity hash tree. mkfs.erofs gets its input as
 * archives. This is because files in container images have various owners, which the unprivileged builder
 * cannot set on real files. Every build appends the same layers, whether or not the cache has them.
 */
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { applyArchive } from '../../base/file-tree/apply-archive.ts';
import { digestOfTree } from '../../base/file-tree/digests.ts';
import { type DirectoryNode, directoryAt, namesOf } from '../../base/file-tree/file-tree.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import { runTool, type Tools } from '../tools/tools.ts';
import { appendLayers, type Layer } from './layer-cache.ts';
import { divideIntoLayers, type LayerPaths } from './layers.ts';

export interface RootFileSystem {
  readonly dataFile: string;
  readonly hashFile: string;
  readonly dataBytes: number;
  readonly hashBytes: number;
  /** The offsets in `dataFile` at which the reused layers end. */
  readonly layerEnds: readonly number[];
  /** The root hash of the file system, and the salt used for it. */
  readonly rootHash: string;
  readonly salt: string;
  /** The UUID in the erofs file system. */
  readonly uuid: string;
}

/** The block size of dm-verity for data and hashes, and of erofs. */
export const verityBlockSize = 4096;

const compression = 'lz4hc,level=9';
/** The size of compressed blocks. To read one byte, the kernel decompresses a whole block. */
const clusterBytes = 16_384;

/** An archive whose files are added below a directory. */
export interface AddedArchive {
  /** Relative to the root. */
  readonly directory: string;
  readonly archive: string;
}

export interface RootFileSystemOptions {
  readonly tools: Tools;
  readonly files: DirectoryNode;
  /** The parts of `files` that later builds may have too, and the cache that keeps them. */
  readonly reused?: { readonly cache: Cache; readonly layers: readonly LayerPaths[] };
  /**
   * Files that erofs stores without compression, because they are compressed already. Relative to the root.
   */
  readonly storedFiles?: readonly string[];
  readonly outputDirectory: string;
  /**
   * The caller derives `uuid` and `salt` from everything that the image is built from. So the same inputs
   * give the same image, and different images have different values.
   */
  readonly uuid: string;
  readonly salt: string;
}

/** Adds the archives' files to the tree, and returns the tree. */
export function withArchives(root: DirectoryNode, archives: readonly AddedArchive[]): DirectoryNode {
  for (const { directory, archive } of archives)
    applyArchive(directoryAt(root, namesOf(directory)), archive, { keepsDirectoryLinks: false });
  return root;
}

export async function makeRootFileSystem(options: RootFileSystemOptions): Promise<RootFileSystem> {
  const { tools, uuid, salt, reused } = options;
  const dataFile = path.join(options.outputDirectory, 'root.erofs');
  const hashFile = path.join(options.outputDirectory, 'root.verity');
  const { first, last } = divideIntoLayers(options.files, reused?.layers ?? []);
  await writeFile(dataFile, '');
  const layers: Layer[] = [];
  for (const files of first) layers.push(await describeLayer(options, files, dataFile));
  const layerEnds = reused ? await appendLayers(reused.cache, layers, dataFile) : [];
  await appendLayer(options, last, dataFile);
  const rootHashFile = path.join(options.outputDirectory, 'root.hash');
  await rm(hashFile, { force: true });
  await runTool(tools, 'veritysetup', [
    'format',
    '--hash=sha256',
    `--salt=${salt}`,
    `--uuid=${uuid}`,
    `--data-block-size=${verityBlockSize}`,
    `--hash-block-size=${verityBlockSize}`,
    `--root-hash-file=${rootHashFile}`,
    dataFile,
    hashFile,
  ]);
  return {
    dataFile,
    hashFile,
    dataBytes: (await stat(dataFile)).size,
    hashBytes: (await stat(hashFile)).size,
    layerEnds,
    rootHash: (await readFile(rootHashFile, 'utf8')).trim(),
    salt,
    uuid,
  };
}

/** The UUID differs between images, so only the last layer sets it. */
async function describeLayer(options: RootFileSystemOptions, files: DirectoryNode, dataFile: string) {
  const settings = { ...options, uuid: 'clear' };
  // The name of the tools' directory depends on the versions of all tools and of their libraries.
  const tools = path.basename(options.tools.tree);
  return {
    inputs: [tools, mkfsOptions(settings), options.storedFiles, await digestOfTree(files)],
    append: () => appendLayer(settings, files, dataFile),
  };
}

async function appendLayer(options: RootFileSystemOptions, layer: DirectoryNode, dataFile: string) {
  const { tools, storedFiles = [] } = options;
  const archive = path.join(options.outputDirectory, 'root.tar');
  await writeArchive(layer, archive, tools.sourceDateEpoch);
  const hints = path.join(options.outputDirectory, 'hints.txt');
  // Each line has two fields: the size of compressed blocks (0 for no compression), and a regular expression
  // for the paths to which that size applies.
  await writeFile(hints, storedFiles.map((file) => `0 ^${file}$\n`).join(''));
  const mode = (await stat(dataFile)).size === 0 ? [] : ['--incremental=data'];
  await runTool(tools, 'mkfs.erofs', [
    ...mkfsOptions(options),
    ...mode,
    `--compress-hints=${hints}`,
    dataFile,
    archive,
  ]);
  await rm(archive);
  await rm(hints);
}

function mkfsOptions({ tools, uuid }: RootFileSystemOptions): readonly string[] {
  return [
    `-z${compression}`,
    `-C${clusterBytes}`,
    `-T${tools.sourceDateEpoch}`,
    // Files of container images keep their dates. The archive gives all other files the date of the build.
    '--mkfs-time',
    `-U${uuid}`,
    '--tar=f',
    '--quiet',
  ];
}
