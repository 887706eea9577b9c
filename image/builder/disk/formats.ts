/**
 * Converts the raw disk image into the formats of hypervisors, clouds and card writers. Reads the image once
 * for each format. The same raw image, date and file name always give the same bytes.
 */

import { createReadStream } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip, deflate, deflateRaw } from 'node:zlib';
import type { ExtraFormat } from '../../../runtime/base/formats/names.ts';
import { encodeHeader, trailerBytes } from '../../../runtime/base/formats/tar/tar.ts';
import { zeros } from '../../base/file-tree/content.ts';
import * as qcow2 from '../../base/formats/qcow2/qcow2.ts';
import { encodeFooter, vhdSize } from '../../base/formats/vhd/vhd.ts';
import * as vhdx from '../../base/formats/vhdx/vhdx.ts';
import { VmdkWriter } from '../../base/formats/vmdk/vmdk.ts';
import { derivedUuid } from '../plan/plan.ts';
import { ovaDiskName, packOva } from './ova.ts';
import { openVirtualDisk, type VirtualDisk } from './virtual-disk.ts';
import { writeAtomically } from './write-atomically.ts';
import { isZero } from './write-disk.ts';

export interface FormatOptions {
  readonly raw: string;
  /** The digest of the raw image; ids inside the formats are derived from it. */
  readonly sha256: string;
  /** Seconds since 1970, for formats that contain a date. */
  readonly sourceDateEpoch: number;
  /** The size of a virtual disk. Default, and always for `img`: the size of the raw image. */
  readonly sizeBytes?: number;
}

interface Source extends FormatOptions {
  readonly disk: VirtualDisk;
}

/** The size of a qcow2 cluster and of a vmdk grain. */
const unitSize = 2 ** 16;

const compressRaw = promisify(deflateRaw);
const compressZlib = promisify(deflate);

/** Writes the image to `output` in the given format. A vmdk and an OVA also contain the file's name. */
export async function writeFormat(format: ExtraFormat, output: string, source: FormatOptions): Promise<void> {
  const options = { ...source, disk: await openVirtualDisk(source.raw, source.sizeBytes) };
  switch (format) {
    case 'qcow2':
      return writeAtomically(output, (file) => writeQcow2(file, options));
    case 'vmdk':
      return writeAtomically(output, (file) => writeVmdk(file, path.basename(output), options));
    case 'vhd':
      return writeAtomically(output, (file) => writeVhd(file, options));
    case 'vhdx':
      return writeAtomically(output, (file) => writeVhdx(file, options));
    case 'ova':
      return writeAtomically(output, (file, unfinished) =>
        writeOva(file, path.basename(output, '.ova'), `${unfinished}.vmdk`, options),
      );
    case 'gce':
      return writeAtomically(output, (file) => writeGce(file, options));
    case 'img':
      return writeAtomically(output, (file) =>
        writeGzip(file, createReadStream(options.raw, { highWaterMark: 2 ** 20 })),
      );
  }
}

async function writeQcow2(file: FileHandle, { disk }: Source): Promise<void> {
  const size = disk.sizeBytes;
  const clusters: qcow2.Cluster[] = [];
  let free = qcow2.firstFreeByte(size);
  const compress = (content: Uint8Array): Promise<Uint8Array> => compressRaw(content, qcow2.compression);
  for await (const { index, content, compressed } of compressedUnits(disk, compress)) {
    const isCompressed = qcow2.isSmaller(compressed);
    const bytes = isCompressed ? compressed : content;
    const cluster = qcow2.placeCluster(free, index, bytes.length, isCompressed);
    await file.write(bytes, 0, bytes.length, cluster.offset);
    clusters.push(cluster);
    free = cluster.offset + bytes.length;
  }
  for (const { offset, bytes } of qcow2.encodeTables(size, clusters))
    await file.write(bytes, 0, bytes.length, offset);
}

async function writeVmdk(file: FileHandle, fileName: string, { disk, sha256 }: Source): Promise<void> {
  const writer = new VmdkWriter({ fileName, capacityBytes: disk.sizeBytes, contentId: contentId(sha256) });
  await file.writeFile(writer.start());
  for await (const { index, compressed } of compressedUnits(disk, (content) =>
    compressZlib(content, { level: 9 }),
  ))
    await file.writeFile(writer.grain(index, compressed));
  await file.writeFile(writer.end());
}

/**
 * Returns an id for the content of a vmdk. Two ids are reserved: ffffffff means "no parent", and fffffffe
 * means "not computed".
 */
function contentId(sha256: string): string {
  const id = sha256.slice(0, 8);
  return id >= 'fffffffe' ? '00000001' : id;
}

async function writeVhd(file: FileHandle, options: Source): Promise<void> {
  const sizeBytes = vhdSize(options.disk.sizeBytes);
  await file.truncate(sizeBytes);
  for await (const { at, piece } of options.disk.pieces())
    if (!isZero(piece)) await file.write(piece, 0, piece.length, at);
  const uuid = derivedUuid(`vhd ${options.sha256}`);
  const footer = encodeFooter({ sizeBytes, uuid, date: options.sourceDateEpoch });
  await file.write(footer, 0, footer.length, sizeBytes);
}

/** The file gets no holes, because Hyper-V refuses sparse files. */
async function writeVhdx(file: FileHandle, { disk, sha256 }: Source): Promise<void> {
  const { sizeBytes } = disk;
  const blocks: number[] = [];
  await file.writeFile(Buffer.alloc(vhdx.firstBlockOffset(sizeBytes)));
  for await (const { at, piece } of disk.pieces()) {
    for (let from = 0; from < piece.length; from += vhdx.blockSize) {
      const block = piece.subarray(from, from + vhdx.blockSize);
      if (isZero(block)) continue;
      blocks.push((at + from) / vhdx.blockSize);
      await file.writeFile(Buffer.concat([block], vhdx.blockSize));
    }
  }
  const start = vhdx.encodeStart({ sizeBytes, blocks, uuid: derivedUuid(`vhdx ${sha256}`) });
  await file.write(start, 0, start.length, 0);
}

/** The disk goes to the temporary file `vmdk` first, because the archive begins with its size and digest. */
async function writeOva(file: FileHandle, name: string, vmdk: string, options: Source): Promise<void> {
  try {
    await using temporary = await open(vmdk, 'w');
    await writeVmdk(temporary, ovaDiskName, options);
    await packOva(file, { ...options, name, vmdk, capacityBytes: options.disk.sizeBytes });
  } finally {
    await rm(vmdk, { force: true });
  }
}

/**
 * Writes the image as Google Compute Engine imports it: enlarged to whole gibibytes, as `disk.raw` in a
 * compressed tar archive.
 */
async function writeGce(file: FileHandle, { disk, sourceDateEpoch }: Source): Promise<void> {
  const sizeBytes = Math.ceil(disk.sizeBytes / 2 ** 30) * 2 ** 30;
  const content = async function* (): AsyncGenerator<Uint8Array> {
    yield encodeHeader({ name: 'disk.raw', sizeBytes, modifiedAt: sourceDateEpoch });
    let end = 0;
    for await (const { at, piece } of disk.pieces()) {
      yield* zeros(at - end);
      // Copy the piece, because `pieces` reuses its buffer while the compressor still reads it.
      yield Buffer.from(piece);
      end = at + piece.length;
    }
    yield* zeros(sizeBytes - end + trailerBytes(sizeBytes));
  };
  await writeGzip(file, content());
}

async function writeGzip(file: FileHandle, content: AsyncIterable<Uint8Array>): Promise<void> {
  await pipeline(content, createGzip({ level: 6 }), async (packed: AsyncIterable<Uint8Array>) => {
    for await (const bytes of packed) await file.writeFile(bytes);
  });
}

/**
 * Compresses the image in units of `unitSize`, in ascending order, and skips units that contain only zeros.
 * The units of one piece are compressed in parallel.
 */
async function* compressedUnits(disk: VirtualDisk, compress: (content: Uint8Array) => Promise<Uint8Array>) {
  for await (const { at, piece } of disk.pieces()) {
    const units = [];
    for (let from = 0; from < piece.length; from += unitSize) {
      const part = piece.subarray(from, from + unitSize);
      // Zeros fill the unit at the end of the image.
      const content = part.length === unitSize ? part : Buffer.concat([part], unitSize);
      if (isZero(content)) continue;
      const index = (at + from) / unitSize;
      units.push(compress(content).then((compressed) => ({ index, content, compressed })));
    }
    yield* await Promise.all(units);
  }
}
