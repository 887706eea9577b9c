/**
 * Clients of etcd 3.4 send a unix socket's path as `:authority`, but Node's HTTP/2 refuses slashes and some
 * other characters there. `mendAuthority` replaces these characters in the headers of a connection's first
 * call. The length of the headers must not change. So each forbidden character is replaced by one or more
 * allowed characters whose Huffman codes (HPACK) have the same total length. Later calls refer to this header
 * by its index in HPACK's dynamic table, so they need no change. (RFC 7541, appendix B; RFC 9113) Pure.
 */

/** The number of symbols whose Huffman code has this length in bits. */
const symbolCounts: readonly (readonly [bits: number, count: number])[] = [
  [5, 10],
  [6, 26],
  [7, 32],
  [8, 6],
  [10, 5],
  [11, 3],
  [12, 2],
  [13, 6],
  [14, 2],
  [15, 3],
  [19, 3],
  [20, 8],
  [21, 13],
  [22, 26],
  [23, 29],
  [24, 12],
  [25, 4],
  [26, 15],
  [27, 19],
  [28, 29],
  [30, 4],
];
/** The Huffman codes of these characters. */
const [slash, space, hyphen, zero, letterB] = [0x18, 0x14, 0x16, 0, 0x5d] as const;
/** Index of `:authority` in HPACK's static table. */
const authorityIndex = 1;

/**
 * Replaces the forbidden characters in the `:authority` of a header block, which is changed in place. Only an
 * `:authority` with a slash counts as a path. If the block has no such header, changes nothing and returns
 * false.
 */
export function mendAuthority(block: Buffer): boolean {
  let at = 0;
  /** Reads an integer that begins in the last `bits` bits of a byte. (RFC 7541, 5.1) */
  const integer = (bits: number): number => {
    const most = 2 ** bits - 1;
    let value = (block[at++] ?? 0) & most;
    if (value < most) return value;
    for (let scale = 1; at < block.length; scale *= 128) {
      const byte = block[at++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) break;
    }
    return value;
  };
  const text = (): { readonly isCoded: boolean; readonly bytes: Buffer } => {
    const isCoded = ((block[at] ?? 0) & 0x80) !== 0;
    const length = integer(7);
    const bytes = block.subarray(at, at + length);
    at += length;
    return { isCoded, bytes };
  };
  while (at < block.length) {
    const first = block[at] as number;
    if (first >= 0x80) integer(7);
    else if (first >= 0x20 && first < 0x40) integer(5);
    else {
      const name = integer(first >= 0x40 ? 6 : 4);
      if (name === 0) text();
      const { isCoded, bytes } = text();
      if (name === authorityIndex) return isCoded ? mendCoded(bytes) : mendPlain(bytes);
    }
  }
  return false;
}

function mendPlain(bytes: Buffer): boolean {
  if (!bytes.includes('/')) return false;
  for (const [index, byte] of bytes.entries())
    if (!/[\w.:-]/.test(String.fromCharCode(byte))) bytes[index] = 0x2d;
  return true;
}

function mendCoded(bytes: Buffer): boolean {
  const bitAt = (at: number): number => ((bytes[at >> 3] ?? 0xff) >> (7 - (at & 7))) & 1;
  const forbidden: { readonly at: number; readonly bits: number }[] = [];
  let hasSlash = false;
  for (let at = 0; at < bytes.length * 8;) {
    const found = symbolAt(bitAt, at);
    if (found === null || at + found.bits > bytes.length * 8) break;
    const isSlash = found.bits === 6 && found.code === slash;
    const isSpace = found.bits === 6 && found.code === space;
    // Also replace all characters whose codes have 10 bits or more. Node allows some of them, but replacing
    // them does no harm.
    if (isSlash || isSpace || found.bits >= 10) forbidden.push({ at, bits: found.bits });
    hasSlash ||= isSlash;
    at += found.bits;
  }
  if (!hasSlash) return false;
  for (const { at, bits } of forbidden) fill(bytes, at, bits);
  return true;
}

/**
 * Overwrites the bits of a symbol with a combination of the codes of `-` (6 bits), `0` (5 bits) and `B` (7
 * bits).
 */
function fill(bytes: Buffer, at: number, bits: number): void {
  if (bits === 0) return;
  const zeros = (6 - (bits % 6)) % 6;
  const [code, length] = zeros === 0 ? [hyphen, 6] : zeros * 5 <= bits ? [zero, 5] : [letterB, 7];
  writeBits(bytes, at, code as number, length as number);
  fill(bytes, at + (length as number), bits - (length as number));
}

/**
 * Decodes the symbol at a bit position. The codes are canonical: codes of one length are consecutive, and the
 * codes of the next length continue from there.
 */
function symbolAt(
  bitAt: (at: number) => number,
  at: number,
): { readonly bits: number; readonly code: number } | null {
  let code = 0;
  let bits = 0;
  let first = 0;
  for (const [length, count] of symbolCounts) {
    for (; bits < length; bits += 1) {
      code = code * 2 + bitAt(at + bits);
      first *= 2;
    }
    if (code - first < count) return { bits, code };
    first += count;
  }
  return null;
}

function writeBits(bytes: Buffer, at: number, code: number, count: number): void {
  for (let index = 0; index < count; index += 1) {
    const position = at + index;
    const mask = 0x80 >> (position & 7);
    const isSet = ((code >> (count - 1 - index)) & 1) === 1;
    bytes[position >> 3] = ((bytes[position >> 3] as number) & ~mask) | (isSet ? mask : 0);
  }
}
