/**
 * Finds and writes the signature of a PE executable (Microsoft's "Windows Authenticode Portable Executable
 * Signature Format"). The signature covers everything but the checksum, the entry that points to the
 * signature, and the signature itself.
 */
import { alignUp, decodeRecord, encodeRecord } from '../../../../runtime/base/formats/struct.ts';
import * as layout from './layout.ts';
import { readSections } from './pe.ts';

/** A signature begins at a multiple of this many bytes. The content before it is padded with zeros. */
const alignment = 8;

/**
 * Splits the executable into the pieces that are hashed for the signature.
 * @throws Error when there is a gap between sections, or when an existing signature is not at the end.
 */
export function signedPieces(executable: Uint8Array): readonly Uint8Array[] {
  const unsigned = splitSignature(executable).unsigned;
  checkGaps(unsigned);
  const optionalAt = optionalHeaderOffset(unsigned);
  const checksumAt = optionalAt + layout.optionalHeader.checksum.offset;
  const tableAt = optionalAt + layout.optionalHeader.certificateTable.offset;
  return [
    unsigned.subarray(0, checksumAt),
    unsigned.subarray(checksumAt + 4, tableAt),
    unsigned.subarray(tableAt + 8),
    new Uint8Array(alignUp(unsigned.length, alignment) - unsigned.length),
  ];
}

/**
 * Refuses an executable with gaps between its sections. Firmware hashes section by section, and the result
 * equals the digest of the whole file only if there are no gaps.
 */
function checkGaps(executable: Uint8Array): void {
  const sections = [...readSections(executable)].filter((section) => section.rawSize > 0);
  sections.sort((a, b) => a.rawOffset - b.rawOffset);
  const headers = decodeRecord(layout.optionalHeader, executable, optionalHeaderOffset(executable));
  let end = headers.sizeOfHeaders;
  for (const section of sections) {
    if (section.rawOffset !== end) throw new Error(`there is a gap before its section ${section.name}`);
    end = section.rawOffset + section.rawSize;
  }
}

/** Returns the executable with this signature (PKCS#7, DER). An existing signature is replaced. */
export function attachSignature(executable: Uint8Array, signature: Uint8Array): Uint8Array {
  const { unsigned } = splitSignature(executable);
  const at = alignUp(unsigned.length, alignment);
  const size = alignUp(layout.certificateHeaderSize + signature.length, alignment);
  const output = new Uint8Array(at + size);
  output.set(unsigned);
  const header = encodeRecord(layout.certificateHeader, layout.certificateHeaderSize, {
    size,
    revision: layout.certificateRevision,
    type: layout.certificateTypePkcs7,
  });
  output.set(header, at);
  output.set(signature, at + layout.certificateHeaderSize);
  putTable(output, at, size);
  return output;
}

/**
 * Separates the signature from the executable. An unsigned executable is returned unchanged. Otherwise
 * `unsigned` is the executable as it was before signing, with two differences: its checksum is zero, and it
 * may be padded with zeros.
 * @throws Error when the file is not an executable, or when the signature is of an unknown kind or not at the
 *   end of the file.
 */
export function splitSignature(executable: Uint8Array): {
  readonly unsigned: Uint8Array;
  /** PKCS#7 in DER, followed by zeros. Null when the executable is not signed. */
  readonly signature: Uint8Array | null;
} {
  readSections(executable);
  const optional = decodeRecord(layout.optionalHeader, executable, optionalHeaderOffset(executable));
  const at = Number(optional.certificateTable & 0xffffffffn);
  const size = Number(optional.certificateTable >> 32n);
  if (size === 0) return { unsigned: executable, signature: null };
  if (at % alignment !== 0 || size < layout.certificateHeaderSize || at + size !== executable.length) {
    throw new Error('its signature is not where its header says');
  }
  const header = decodeRecord(layout.certificateHeader, executable, at);
  if (header.type !== layout.certificateTypePkcs7 || header.size > size) {
    throw new Error('its signature is of an unknown kind');
  }
  // Copy the bytes before changing them. Do not use `slice`: if `executable` is a Buffer, the result would
  // share its memory.
  const unsigned = new Uint8Array(executable.subarray(0, at));
  putTable(unsigned, 0, 0);
  return { unsigned, signature: executable.subarray(at + layout.certificateHeaderSize, at + header.size) };
}

function putTable(executable: Uint8Array, at: number, size: number): void {
  const view = new DataView(executable.buffer, executable.byteOffset);
  const optionalAt = optionalHeaderOffset(executable);
  view.setUint32(optionalAt + layout.optionalHeader.certificateTable.offset, at, true);
  view.setUint32(optionalAt + layout.optionalHeader.certificateTable.offset + 4, size, true);
  view.setUint32(optionalAt + layout.optionalHeader.checksum.offset, 0, true);
}

function optionalHeaderOffset(executable: Uint8Array): number {
  return decodeRecord(layout.peOffsetField, executable).peOffset + layout.coffHeaderSize;
}
