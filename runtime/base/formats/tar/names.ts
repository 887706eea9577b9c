/**
 * Converts between the bytes of a path and a string, without loss. Linux allows names that are not UTF-8. In
 * such a name, each byte above 127 becomes a lone surrogate from U+DC80 to U+DCFF, which no valid text has.
 */
import { isUtf8 } from 'node:buffer';

const escapeBase = 0xdc00;

export function decodePath(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return Buffer.from(bytes).toString();
  // Decide for each name, so that a directory has the same string in all paths.
  const names = Buffer.from(bytes).toString('latin1').split('/');
  return names.map((name) => decodeName(Buffer.from(name, 'latin1'))).join('/');
}

function decodeName(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  return Array.from(bytes, (byte) => String.fromCharCode(byte < 0x80 ? byte : escapeBase + byte)).join('');
}

export function encodePath(path: string): Buffer {
  if (path.isWellFormed()) return Buffer.from(path);
  return Buffer.concat(
    [...path].map((one) =>
      one.isWellFormed() ? Buffer.from(one) : Buffer.of(one.charCodeAt(0) - escapeBase),
    ),
  );
}
