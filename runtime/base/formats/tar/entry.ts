/**
 * Encodes the entries of an archive with files, directories and links. Long names and extended attributes are
 * in records of the pax format (pax(1)).
 */

import * as layout from './layout.ts';
import { encodePath } from './names.ts';
import { encodeFullHeader, paddingBytes } from './tar.ts';

export interface TarEntry {
  /** As in the archive, for example `./usr/bin/`. */
  readonly name: string;
  readonly kind: 'file' | 'directory' | 'link' | 'hardLink' | 'pipe';
  readonly mode: number;
  readonly userId: number;
  readonly groupId: number;
  /** The size of the content, which follows the header. Only files have content. */
  readonly sizeBytes: number;
  /** The target of a link, or an empty text. */
  readonly target: string;
  /** Extended attributes, such as `security.capability`. */
  readonly attributes: ReadonlyMap<string, Uint8Array>;
}

/** The key of an extended attribute in a record begins with this text. */
export const attributePrefix = 'SCHILY.xattr.';

/** @param modifiedAt in seconds since 1970. */
export function encodeEntry(entry: TarEntry, modifiedAt: number): Uint8Array {
  const { mode, userId, groupId, sizeBytes } = entry;
  const records = extensionOf(entry);
  const main = encodeFullHeader({
    name: shorten(entry.name),
    kind: layout.kinds[entry.kind],
    magic: layout.posixMagic,
    mode,
    userId,
    groupId,
    sizeBytes,
    modifiedAt,
    target: shorten(entry.target),
  });
  if (records.length === 0) return main;
  const extension = encodeFullHeader({
    name: 'extension',
    kind: layout.kinds.extension,
    magic: layout.posixMagic,
    mode: 0o644,
    userId: 0,
    groupId: 0,
    sizeBytes: records.length,
    modifiedAt,
    target: '',
  });
  return Buffer.concat([extension, records, Buffer.alloc(paddingBytes(records.length)), main]);
}

function extensionOf({ name, target, attributes }: TarEntry): Buffer {
  const isLong = (text: string): boolean => encodePath(text).length > layout.maxNameBytes;
  return Buffer.concat([
    ...(isLong(name) ? [encodeExtension('path', encodePath(name))] : []),
    ...(isLong(target) ? [encodeExtension('linkpath', encodePath(target))] : []),
    ...[...attributes]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => encodeExtension(`${attributePrefix}${key}`, value)),
  ]);
}

/** Encodes a record as `LENGTH KEY=VALUE\n`. The length includes its own digits. */
function encodeExtension(key: string, value: Uint8Array): Buffer {
  const rest = Buffer.concat([Buffer.from(` ${key}=`), value, Buffer.from('\n')]);
  let length = rest.length;
  while (length !== rest.length + String(length).length) length = rest.length + String(length).length;
  return Buffer.concat([Buffer.from(String(length)), rest]);
}

function shorten(text: string): string {
  const bytes = encodePath(text);
  return bytes.length <= layout.maxNameBytes ? text : bytes.toString('latin1', 0, 40);
}
