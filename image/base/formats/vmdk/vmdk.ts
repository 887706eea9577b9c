/**
 * Writes stream-optimized VMDK files from front to back. The header and the descriptor come first. Then come
 * the grains, which are compressed 64 KiB pieces of the disk. Each group of 512 grains is followed by its
 * table. The directory, the footer and the end marker come last. Grains of zeros are left out.
 */
import { encodeRecord } from '../../../../runtime/base/formats/struct.ts';
import * as layout from './layout.ts';

export interface VmdkOptions {
  /** The name of the file itself: the descriptor contains it. */
  readonly fileName: string;
  readonly capacityBytes: number;
  /** Eight lower-case hexadecimal digits that differ if the content differs. */
  readonly contentId: string;
}

/**
 * Collects the entries of the tables while the grains are written. Every method returns the next bytes of the
 * file.
 */
export class VmdkWriter {
  readonly #options: VmdkOptions;
  /** The tables are written as they are in memory, because all supported hosts are little-endian. */
  readonly #directory: Uint32Array;
  #table = new Uint32Array(layout.entriesPerTable);
  /** The number of the table for the current grains. Null before the first grain. */
  #tableIndex: number | null = null;
  #nextSector = layout.overheadSectors;

  constructor(options: VmdkOptions) {
    this.#options = options;
    const grains = Math.ceil(options.capacityBytes / layout.grainSize);
    this.#directory = new Uint32Array(Math.ceil(grains / layout.entriesPerTable));
  }

  /** The header and the descriptor, up to the first grain. */
  start(): Uint8Array {
    const bytes = Buffer.alloc(layout.overheadSectors * layout.sectorSize);
    bytes.set(this.#header(layout.directoryAtEnd), 0);
    const descriptor = Buffer.from(describe(this.#options));
    if (descriptor.length > layout.descriptorSectors * layout.sectorSize)
      throw new RangeError('the descriptor is too long for its sectors');
    bytes.set(descriptor, layout.sectorSize);
    return bytes;
  }

  /** Adds one grain that is not all zeros. `compressed` is a zlib stream. Grains come in ascending order. */
  grain(index: number, compressed: Uint8Array): Uint8Array {
    const tableIndex = Math.floor(index / layout.entriesPerTable);
    const before = this.#tableIndex !== null && this.#tableIndex !== tableIndex ? this.#endTable() : [];
    this.#tableIndex = tableIndex;
    this.#table[index % layout.entriesPerTable] = this.#nextSector;
    const marker = encodeRecord(layout.grainMarker, layout.grainMarkerSize, {
      firstSector: BigInt(index * layout.grainSectors),
      sizeBytes: compressed.length,
    });
    return Buffer.concat([...before, ...this.#take([marker, compressed])]);
  }

  /** The last table, the directory, the footer and the end marker. */
  end(): Uint8Array {
    const parts = this.#tableIndex === null ? [] : this.#endTable();
    const directory = new Uint8Array(this.#directory.buffer);
    const sectors = Math.ceil(directory.length / layout.sectorSize);
    parts.push(...this.#take([encodeMarker(layout.markerKind.directory, sectors)]));
    const directoryOffset = BigInt(this.#nextSector);
    parts.push(...this.#take([directory]));
    parts.push(encodeMarker(layout.markerKind.footer, 1), this.#header(directoryOffset));
    return Buffer.concat([...parts, encodeMarker(layout.markerKind.endOfStream, 0)]);
  }

  #endTable(): Uint8Array[] {
    const marker = this.#take([encodeMarker(layout.markerKind.table, layout.tableSectors)]);
    this.#directory[this.#tableIndex!] = this.#nextSector;
    const table = this.#take([new Uint8Array(this.#table.buffer)]);
    this.#table = new Uint32Array(layout.entriesPerTable);
    return [...marker, ...table];
  }

  /** Pads the last sector with zeros and advances the position. */
  #take(parts: readonly Uint8Array[]): Uint8Array[] {
    const size = parts.reduce((sum, part) => sum + part.length, 0);
    const sectors = Math.ceil(size / layout.sectorSize);
    this.#nextSector += sectors;
    return [...parts, new Uint8Array(sectors * layout.sectorSize - size)];
  }

  #header(directory: bigint): Uint8Array {
    return encodeRecord(layout.header, layout.sectorSize, {
      magic: Buffer.from('KDMV'),
      version: 3,
      flags: layout.flags,
      capacity: BigInt(this.#options.capacityBytes / layout.sectorSize),
      grainSectors: BigInt(layout.grainSectors),
      descriptorOffset: 1n,
      descriptorSectors: BigInt(layout.descriptorSectors),
      entriesPerTable: layout.entriesPerTable,
      redundantDirectory: 0n,
      directory,
      overheadSectors: BigInt(layout.overheadSectors),
      uncleanShutdown: 0,
      newlines: Buffer.from('\n \r\n'),
      compression: layout.deflate,
    });
  }
}

/**
 * The descriptor. The geometry is the one that VMware uses for disks on a SCSI adapter: 255 heads and 63
 * sectors for disks of 1 GiB or more.
 */
function describe({ fileName, capacityBytes, contentId }: VmdkOptions): string {
  const sectors = capacityBytes / layout.sectorSize;
  const [heads, perTrack] = capacityBytes >= 2 ** 30 ? [255, 63] : [64, 32];
  return [
    '# Disk DescriptorFile',
    'version=1',
    `CID=${contentId}`,
    'parentCID=ffffffff',
    'createType="streamOptimized"',
    '',
    '# Extent description',
    `RW ${sectors} SPARSE "${fileName}"`,
    '',
    '# The Disk Data Base',
    '#DDB',
    '',
    // The format has no value for PVSCSI. The machine's description chooses the controller.
    'ddb.adapterType = "lsilogic"',
    `ddb.geometry.cylinders = "${Math.min(Math.ceil(sectors / (heads * perTrack)), 65535)}"`,
    `ddb.geometry.heads = "${heads}"`,
    `ddb.geometry.sectors = "${perTrack}"`,
    'ddb.virtualHWVersion = "10"',
    '',
  ].join('\n');
}

function encodeMarker(kind: number, sectors: number): Uint8Array {
  return encodeRecord(layout.marker, layout.sectorSize, { sectors: BigInt(sectors), sizeBytes: 0, kind });
}
