/**
 * Reads a finished image: the partitions from its partition table, the kernel images from its boot partition,
 * and the packages from its lock file.
 */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { decodeTable, type PartitionTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { readSections } from '../../base/formats/pe/pe.ts';
import { packagesBeyond } from '../../builder/packages/lock.ts';
import type { FileRecord } from '../../builder/sbom/provenance.ts';
import { toolsFor } from '../../builder/tools/provide-tools.ts';
import { readBootPartition } from './boot-partition.ts';
import {
  type ImageFile,
  lockBeside,
  openImageFile,
  pathBesideImage,
  readOptional,
  readPrimaryTable,
} from './image-file.ts';
import { inspectKeys, inspectSignatures } from './signatures.ts';

export type Inspection = Awaited<ReturnType<typeof inspectImage>>;

/** @throws BuildError `not-an-image` when the file is not an image. */
export async function inspectImage(file: string, cache: Cache) {
  await using work = await temporaryDirectory(cache, 'inspecting');
  const image = await openImageFile(file, work.directory);
  const table = await readTable(image);
  const partitions = table.partitions.map(({ name, guid, firstLba, sectors }) => ({
    name,
    guid,
    offsetBytes: firstLba * sectorSize,
    sizeBytes: sectors * sectorSize,
  }));
  const esp = partitions.find((partition) => partition.name === 'esp');
  if (!esp || !partitions.some((partition) => partition.name === 'root-a')) {
    throw new BuildError(
      'not-an-image',
      `${file} is not a Trivet image: it lacks a partition "esp" or "root-a".`,
    );
  }
  const lock = await lockBeside(image);
  const boot =
    lock === null
      ? null
      : await readBootPartition(
          await toolsFor(cache, lock),
          image.rawFile,
          esp.offsetBytes,
          path.join(work.directory, 'esp'),
        );
  const kernelImages = (boot?.programs ?? []).filter(({ path: name }) => name.startsWith('EFI/Linux/'));
  return {
    sizeBytes: image.sizeBytes,
    diskGuid: table.diskGuid,
    partitions,
    kernelImages: kernelImages.map(({ path: name, content }) =>
      readKernelImage(path.basename(name), content),
    ),
    keys: await inspectKeys(image, boot),
    signatures: await inspectSignatures(image, boot),
    filesBeside: await listBeside(image),
    /** From the lock file beside the image. Null when there is none. */
    packages:
      lock === null
        ? null
        : [...lock.base, ...packagesBeyond(lock.extra, lock.base)].map(({ name, version }) => ({
            name,
            version,
          })),
    kernelVersion: lock?.kernel ?? null,
    nodeVersion: lock?.node ?? null,
  };
}

/**
 * Returns the origin of every file in the root file system, from the list that the build wrote beside the
 * image.
 */
export async function inspectFiles(file: string, cache: Cache): Promise<readonly FileRecord[]> {
  await using work = await temporaryDirectory(cache, 'inspecting');
  const image = await openImageFile(file, work.directory);
  const records = pathBesideImage(image, '.files.json');
  const text = await readOptional(records);
  if (text === null) {
    throw new BuildError('not-an-image', `There is no ${records}, which the build writes beside the image.`);
  }
  try {
    return JSON.parse(text.toString()) as FileRecord[];
  } catch (cause) {
    throw new BuildError('not-an-image', `${records} is damaged: it is not JSON.`, { cause });
  }
}

async function readTable(image: ImageFile): Promise<PartitionTable> {
  try {
    return decodeTable(await readPrimaryTable(image));
  } catch (cause) {
    throw new BuildError('not-an-image', `${image.file} is not an image: ${(cause as Error).message}.`, {
      cause,
    });
  }
}

/** The image and the files beside it whose names begin with `baseName`. */
async function listBeside(image: ImageFile) {
  const names = (await readdir(image.directory))
    .filter((name) => name.startsWith(`${image.baseName}.`))
    .sort();
  return Promise.all(
    names.map(async (name) => ({ name, sizeBytes: (await stat(path.join(image.directory, name))).size })),
  );
}

export function readKernelImage(name: string, content: Uint8Array) {
  const sections = readSections(content);
  const section = sections.find((candidate) => candidate.name === '.cmdline');
  const bytes = section ? content.subarray(section.rawOffset, section.rawOffset + section.virtualSize) : [];
  const commandLine = Buffer.from(bytes).toString('latin1').replace(/\0+$/, '');
  return {
    name,
    sizeBytes: content.length,
    sections: sections.map(({ name, virtualSize }) => ({ name, sizeBytes: virtualSize })),
    commandLine,
    rootHash: /(?:^| )roothash=([0-9a-f]+)/.exec(commandLine)?.[1] ?? null,
  };
}
