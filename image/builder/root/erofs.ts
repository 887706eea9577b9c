/**
 * Turns a tree and the files of container images into an erofs file system and its dm-verity hash tree.
 * mkfs.erofs gets its input as an archive. This is because files in container images have various owners,
 * which the unprivileged builder cannot set on real files.
 */
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { applyArchive } from '../../base/file-tree/apply-archive.ts';
import { directoryAt, namesOf } from '../../base/file-tree/file-tree.ts';
import { readDirectory } from '../../base/file-tree/read-directory.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import { runTool, type Tools } from '../tools/tools.ts';

export interface RootFileSystem {
  readonly dataFile: string;
  readonly hashFile: string;
  readonly dataBytes: number;
  readonly hashBytes: number;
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
  /** A directory on the builder's disk. All its files belong to root in the image. */
  readonly tree: string;
  readonly archives?: readonly AddedArchive[];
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

export async function makeRootFileSystem(options: RootFileSystemOptions): Promise<RootFileSystem> {
  const { tools, uuid, salt, storedFiles = [] } = options;
  const dataFile = path.join(options.outputDirectory, 'root.erofs');
  const hashFile = path.join(options.outputDirectory, 'root.verity');
  const archive = path.join(options.outputDirectory, 'root.tar');
  const root = await readDirectory(options.tree);
  for (const added of options.archives ?? [])
    applyArchive(directoryAt(root, namesOf(added.directory)), added.archive, { keepsDirectoryLinks: false });
  await writeArchive(root, archive, tools.sourceDateEpoch);
  const hints = path.join(options.outputDirectory, 'hints.txt');
  // Each line has two fields: the size of compressed blocks (0 for no compression), and a regular expression
  // for the paths to which that size applies.
  await writeFile(hints, storedFiles.map((file) => `0 ^${file}$\n`).join(''));
  await runTool(tools, 'mkfs.erofs', [
    `-z${compression}`,
    `-C${clusterBytes}`,
    `--compress-hints=${hints}`,
    `-T${tools.sourceDateEpoch}`,
    // Files of container images keep their dates. The archive gives all other files the date of the build.
    '--mkfs-time',
    `-U${uuid}`,
    '--tar=f',
    '--quiet',
    dataFile,
    archive,
  ]);
  await rm(archive);
  await rm(hints);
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
    rootHash: (await readFile(rootHashFile, 'utf8')).trim(),
    salt,
    uuid,
  };
}
