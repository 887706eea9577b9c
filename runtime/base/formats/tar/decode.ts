/**
 * Decodes the entries of an archive. Supports long names in the formats of container tools, GNU tar and dpkg.
 */

import { decodeRecord } from '../struct.ts';
import { attributePrefix, type TarEntry } from './entry.ts';
import * as layout from './layout.ts';
import { decodePath } from './names.ts';
import { readSparse, type Segment, sparsePrefix } from './sparse.ts';
import { paddingBytes } from './tar.ts';

export interface StoredEntry extends Omit<TarEntry, 'kind'> {
  readonly kind: TarEntry['kind'] | 'device' | 'sparseFile';
  /** Whole seconds since 1970. */
  readonly modifiedAt: number;
  /** The stored parts of a sparse file. */
  readonly segments?: readonly Segment[];
  /** The position of the content in the archive. */
  readonly offset: number;
}

/** Returns the bytes at a position. At the end of the archive, returns fewer bytes than requested. */
export type ReadBytes = (offset: number, length: number) => Uint8Array;

/** The archive is damaged, or has an entry of an unknown kind. */
export class TarError extends Error {
  override readonly name = 'TarError';
}

/** Yields the entries in the order of the archive. Throws `TarError`. */
export function* decodeEntries(read: ReadBytes): Generator<StoredEntry> {
  let extension = new Map<string, Uint8Array>();
  for (let at = 0; ;) {
    const block = read(at, layout.blockSize);
    if (block.length === 0 || block.every((byte) => byte === 0)) return;
    if (block.length < layout.blockSize) throw new TarError('the archive ends within a header');
    const header = decodeHeader(block);
    const offset = at + layout.blockSize;
    const readExtension = extensionReaders[header.type];
    const sizeBytes = readExtension === undefined ? sizeOf(extension, header) : header.sizeBytes;
    at = offset + sizeBytes + paddingBytes(sizeBytes);
    if (readExtension === undefined) {
      yield withSegments({ ...entryOf(header, extension, sizeBytes), offset }, extension, read);
      extension = new Map();
      continue;
    }
    const content = read(offset, sizeBytes);
    if (content.length < sizeBytes) throw new TarError('the archive ends within a long name');
    for (const [key, value] of readExtension(content)) extension.set(key, value);
  }
}

type Records = Iterable<readonly [string, Uint8Array]>;

/** Entries that describe the next entry, by their type. */
const extensionReaders: Readonly<Record<string, (content: Uint8Array) => Records>> = {
  [layout.kinds.extension]: decodeExtension,
  // Ignore this entry. It contains only comments, such as the commit from which git made the archive.
  [layout.kinds.globalExtension]: () => [],
  [layout.kinds.longName]: (content) => [['path', content]],
  [layout.kinds.longTarget]: (content) => [['linkpath', content]],
};

interface Header
  extends Pick<StoredEntry, 'name' | 'target' | 'mode' | 'userId' | 'groupId' | 'sizeBytes' | 'modifiedAt'> {
  readonly type: string;
}

function decodeHeader(block: Uint8Array): Header {
  const fields = decodeRecord(layout.header, block);
  const sum = block.reduce((total, byte, index) => total + (index >= 148 && index < 156 ? 0x20 : byte), 0);
  if (numberOf(fields.checksum) !== sum) throw new TarError('the checksum of a header is wrong');
  const isPosix = Buffer.from(fields.magic).toString('latin1').startsWith('ustar\0');
  const prefix = isPosix ? textOf(fields.prefix) : '';
  return {
    name: prefix === '' ? textOf(fields.name) : `${prefix}/${textOf(fields.name)}`,
    target: textOf(fields.target),
    mode: numberOf(fields.mode) & 0o7777,
    userId: numberOf(fields.user),
    groupId: numberOf(fields.group),
    sizeBytes: numberOf(fields.size),
    // The byte 0xff begins a negative number. Dates before 1970 become 0.
    modifiedAt: fields.modifiedAt[0] === 0xff ? 0 : numberOf(fields.modifiedAt),
    type: String.fromCharCode(fields.kind[0]!),
  };
}

function sizeOf(extension: ReadonlyMap<string, Uint8Array>, header: Header): number {
  if (kindOf(header.type) !== 'file') return 0;
  return numberIn(extension, 'size') ?? header.sizeBytes;
}

function textIn(extension: ReadonlyMap<string, Uint8Array>, key: string): string | null {
  const value = extension.get(key);
  return value === undefined || value.length === 0 ? null : textOf(value);
}

/** Returns the number in a record, without its fraction. A negative number becomes 0. */
function numberIn(extension: ReadonlyMap<string, Uint8Array>, key: string): number | null {
  const text = textIn(extension, key);
  if (text === null) return null;
  if (!/^-?\d{1,15}(\.\d*)?$/.test(text)) throw new TarError(`the record "${key}" has a damaged number`);
  return Math.max(0, Number.parseInt(text, 10));
}

const sparseAdvice = 'write the archive without --sparse, or with --format=pax --sparse-version=1.0';

/** Gives a sparse file its real name and size. Returns other entries unchanged. */
function withSegments(
  entry: StoredEntry,
  extension: ReadonlyMap<string, Uint8Array>,
  read: ReadBytes,
): StoredEntry {
  if (![...extension.keys()].some((key) => key.startsWith(sparsePrefix))) return entry;
  const record = (key: string): string | null => textIn(extension, `${sparsePrefix}${key}`);
  const name = record('name') ?? entry.name;
  const sparse = readSparse(record, entry, read);
  if (sparse === null)
    throw new TarError(`the sparse file ${JSON.stringify(name)} cannot be read: ${sparseAdvice}`);
  return { ...entry, ...sparse, name, kind: 'sparseFile' };
}

function entryOf(
  header: Header,
  extension: ReadonlyMap<string, Uint8Array>,
  sizeBytes: number,
): Omit<StoredEntry, 'offset'> {
  const name = textIn(extension, 'path') ?? header.name;
  const attributes = [...extension].flatMap(([key, value]) =>
    key.startsWith(attributePrefix) ? [[key.slice(attributePrefix.length), value] as const] : [],
  );
  return {
    name,
    // Old archives mark a directory only by a slash at the end of its name.
    kind: header.type === '\0' && name.endsWith('/') ? 'directory' : kindOf(header.type),
    modifiedAt: numberIn(extension, 'mtime') ?? header.modifiedAt,
    mode: header.mode,
    userId: numberIn(extension, 'uid') ?? header.userId,
    groupId: numberIn(extension, 'gid') ?? header.groupId,
    sizeBytes,
    target: textIn(extension, 'linkpath') ?? header.target,
    attributes: new Map(attributes),
  };
}

function kindOf(type: string): StoredEntry['kind'] {
  switch (type) {
    case layout.kinds.file:
    // Old archives mark an ordinary file with a zero byte. "Contiguous" files count as ordinary files today.
    case '\0':
    case '7':
      return 'file';
    case layout.kinds.hardLink:
      return 'hardLink';
    case layout.kinds.link:
      return 'link';
    case layout.kinds.directory:
      return 'directory';
    case '3':
    case '4':
      return 'device';
    case layout.kinds.pipe:
      return 'pipe';
    case 'S':
      throw new TarError(`the archive has a sparse file in GNU's old format: ${sparseAdvice}`);
    default:
      throw new TarError(`the archive has an entry of the unknown kind ${JSON.stringify(type)}`);
  }
}

function decodeExtension(content: Uint8Array): Records {
  const records: [string, Uint8Array][] = [];
  const bytes = Buffer.from(content);
  for (let at = 0; at < bytes.length;) {
    const space = bytes.indexOf(' ', at);
    const length = Number(bytes.toString('latin1', at, space));
    const equals = bytes.indexOf('=', space);
    if (space < 0 || equals < 0 || !Number.isInteger(length) || at + length <= equals)
      throw new TarError('the archive has a damaged extension');
    records.push([bytes.toString('utf8', space + 1, equals), bytes.subarray(equals + 1, at + length - 1)]);
    at += length;
  }
  return records;
}

/** Decodes a number in a header: octal digits, or a binary number with the first bit set. */
function numberOf(field: Uint8Array): number {
  if ((field[0]! & 0x80) !== 0)
    return field.subarray(1).reduce((total, byte) => total * 256 + byte, field[0]! & 0x7f);
  const text = textOf(field).trim();
  if (!/^[0-7]*$/.test(text)) throw new TarError('a header has a damaged number');
  return text === '' ? 0 : Number.parseInt(text, 8);
}

function textOf(field: Uint8Array): string {
  const end = field.indexOf(0);
  return decodePath(end < 0 ? field : field.subarray(0, end));
}
