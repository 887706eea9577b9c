/**
 * Unpacks user data that clouds and their tools have packed with gzip, zstd or base64. Up to `maxPackings`
 * layers of packing are removed, in any order. Data in other formats, such as xz, stays packed, and the
 * result names the format. Pure.
 */
import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import { userDataLimitBytes } from './collected.ts';

export type Unpacked =
  | { readonly kind: 'content'; readonly bytes: Uint8Array }
  /** Completes "has no configuration for Trivet: it …". */
  | { readonly kind: 'foreign'; readonly what: string }
  | { readonly kind: 'broken'; readonly problem: string };

const maxPackings = 4;

interface Packing {
  readonly name: string;
  /** The first bytes of packed data. */
  readonly start: readonly number[];
  /**
   * Throws if the bytes are damaged or the result exceeds the limit. Null for a packing that this program
   * cannot read.
   */
  readonly unpack: ((bytes: Uint8Array) => Uint8Array) | null;
}

const options = { maxOutputLength: userDataLimitBytes };
const unpackZstd = (bytes: Uint8Array) =>
  zstdDecompressSync(bytes, { ...options, rejectGarbageAfterEnd: true });
const packings: readonly Packing[] = [
  { name: 'gzip', start: [0x1f, 0x8b], unpack: (bytes) => gunzipSync(bytes, options) },
  { name: 'zstd', start: [0x28, 0xb5, 0x2f, 0xfd], unpack: unpackZstd },
  // The output of pzstd begins with a skippable frame.
  { name: 'zstd', start: [0x50, 0x2a, 0x4d, 0x18], unpack: unpackZstd },
  { name: 'xz', start: [0xfd, 0x37, 0x7a, 0x58, 0x5a], unpack: null },
  { name: 'bzip2', start: [0x42, 0x5a, 0x68], unpack: null },
  { name: 'zip', start: [0x50, 0x4b, 0x03, 0x04], unpack: null },
];

export function unpack(bytes: Uint8Array): Unpacked {
  let content = bytes;
  for (let count = 0; count < maxPackings; count += 1) {
    if (content.length > userDataLimitBytes)
      return { kind: 'broken', problem: `it is larger than ${userDataLimitBytes / 1024} KiB` };
    const packing = packingOf(content);
    if (packing?.unpack === null)
      return {
        kind: 'foreign',
        what: `is packed with ${packing.name}, which Trivet cannot unpack (use gzip)`,
      };
    try {
      const next = packing === undefined ? decodeBase64(content) : packing.unpack(content);
      if (next === null) break;
      content = next;
    } catch {
      return { kind: 'broken', problem: `its ${packing?.name} packing is damaged or too large` };
    }
  }
  return { kind: 'content', bytes: content };
}

function packingOf(content: Uint8Array): Packing | undefined {
  return packings.find(({ start }) => start.every((byte, at) => content[at] === byte));
}

/**
 * Returns null if `bytes` are not base64. A configuration is never base64, because it contains a colon. Also
 * returns null if the decoded bytes are neither packed data nor text, because an ordinary word can be valid
 * base64.
 */
function decodeBase64(bytes: Uint8Array): Uint8Array | null {
  const text = Buffer.from(bytes).toString('latin1').replace(/\s+/g, '');
  if (text.length < 8 || !/^[A-Za-z0-9+/]+={0,2}$/.test(text)) return null;
  const decoded = Buffer.from(text, 'base64');
  const start = decoded.toString('latin1', 0, 16);
  const isText = /^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)?[\0\t\r\n\x20-\x7e]+$/.test(start);
  return isText || packingOf(decoded) !== undefined ? decoded : null;
}
