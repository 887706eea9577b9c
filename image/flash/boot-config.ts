/** Writes the user's configuration to the boot partition while the image is written. */
import { open, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from '../cache/cache.ts';
import { temporaryDirectory } from '../cache/temporary.ts';
import { pieces as piecesOfFile } from '../disk/write-disk.ts';
import { openApt, updateLists } from '../packages/apt.ts';
import { fetchPackages } from '../packages/fetch.ts';
import { readLock } from '../packages/lock.ts';
import { resolvePackages } from '../packages/resolve.ts';
import { unpackPackages } from '../packages/unpack.ts';
import { hostArchitecture, runTool, type Tools, toolPackages } from '../tools/tools.ts';
import type { Piece } from './image-source.ts';
import type { Range } from './ranges.ts';

/** A file that a device looks for on its boot partition. */
export interface BootFile {
  readonly name: 'trivet.yaml' | 'machine.yaml';
  readonly text: string;
  /** Names the file at the start of a message: the file's path on this machine, or "The settings". */
  readonly source: string;
}

export interface BootConfig {
  readonly files: readonly BootFile[];
  readonly tools: Tools;
  readonly cache: Cache;
}

/**
 * Finds the tools that write the files.
 * @param imageFile the image's path. The lock file beside the image names the tools to use. Without a lock
 *   file, Debian's current tools are used.
 */
export async function provideBootConfig(
  files: readonly BootFile[],
  imageFile: string | null,
  cache: Cache,
): Promise<BootConfig> {
  return { files, cache, tools: await provideTools(imageFile, cache) };
}

/** @param more packages besides the builder's usual tools. */
export async function provideTools(
  imageFile: string | null,
  cache: Cache,
  more: readonly string[] = [],
): Promise<Tools> {
  const apt = (): ReturnType<typeof openApt> => openApt(cache, hostArchitecture.debian);
  const packages = (await toolsOfLock(imageFile)) ?? (await resolveTools(await apt(), cache, more));
  await fetchPackages(cache, packages, { offline: false, apt });
  return { tree: await unpackPackages(cache, packages), sourceDateEpoch: 0 };
}

async function toolsOfLock(imageFile: string | null): Promise<Parameters<typeof fetchPackages>[1] | null> {
  const lockFile = imageFile?.replace(/\.raw(\.zst)?$/, '.lock.json');
  if (lockFile === undefined || lockFile === imageFile) return null;
  const isThere = await readFile(lockFile).then(
    () => true,
    () => false,
  );
  return isThere ? (await readLock(lockFile)).tools : null;
}

async function resolveTools(
  apt: Awaited<ReturnType<typeof openApt>>,
  cache: Cache,
  more: readonly string[],
): Promise<Parameters<typeof fetchPackages>[1]> {
  await updateLists(apt, false);
  return resolvePackages(apt, cache, [...toolPackages, ...more]);
}

/**
 * Returns the image's pieces with the configuration on the boot partition. The boot partition is kept in a
 * temporary file until it is complete, so that the image can also come from a pipe. Because the configuration
 * is part of the pieces, it is also verified when the disk is read back.
 */
export async function* withBootConfig(
  pieces: AsyncIterable<Piece>,
  esp: Range,
  config: BootConfig,
): AsyncGenerator<Piece> {
  await using work = await temporaryDirectory(config.cache, 'flashing');
  const file = path.join(work.directory, 'esp');
  // Only the owner may read the file, because a configuration can contain the cluster's secret.
  await writeFile(file, '', { mode: 0o600 });
  await using copy = await open(file, 'r+');
  await copy.truncate(esp.to - esp.from);
  for await (const { at, bytes } of pieces) {
    const end = at + bytes.length;
    const part = (from: number, to: number): Buffer =>
      bytes.subarray(Math.max(0, from - at), Math.max(0, Math.min(to, end) - at));
    const [before, inside, after] = [part(at, esp.from), part(esp.from, esp.to), part(esp.to, end)];
    if (before.length > 0) yield { at, bytes: before };
    if (inside.length > 0) await copy.write(inside, 0, inside.length, Math.max(at, esp.from) - esp.from);
    if (inside.length > 0 && end >= esp.to) {
      for (const one of config.files) await putFile(file, one, config.tools, work.directory);
      for await (const { at: within, piece } of piecesOfFile(file))
        yield { at: esp.from + within, bytes: piece };
    }
    if (after.length > 0) yield { at: Math.max(at, esp.to), bytes: after };
  }
}

async function putFile(
  espFile: string,
  { name, text }: BootFile,
  tools: Tools,
  workDirectory: string,
): Promise<void> {
  const source = path.join(workDirectory, name);
  await writeFile(source, text, { mode: 0o600 });
  await runTool(tools, 'mcopy', ['-o', '-i', espFile, source, `::${name}`]);
}
