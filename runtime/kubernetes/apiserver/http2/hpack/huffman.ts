/** Decodes the Huffman code of header names and values. (RFC 7541, 5.2 and Appendix B) */
import { Http2Error } from '../frames.ts';

/**
 * The length in bits of the code for each byte, and for the end of a string. The codes follow from their
 * lengths: they count upwards, in the order of their lengths and then of their bytes.
 */
const codeLengths = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28,
  28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7,
  8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19,
  13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13,
  28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21,
  22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23,
  22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,
  19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25,
  25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const endOfString = 256;

const symbols = codeLengths
  .map((_, symbol) => symbol)
  .sort((a, b) => (codeLengths[a] as number) - (codeLengths[b] as number));

/** For each length: the first unused code, and the distance from a code to its index in `symbols`. */
const limits = new Int32Array(31);
const offsets = new Int32Array(31);
for (let length = 1, code = 0, index = 0; length < limits.length; length += 1) {
  const count = codeLengths.filter((other) => other === length).length;
  limits[length] = code + count;
  offsets[length] = index - code;
  index += count;
  code = (code + count) * 2;
}

/**
 * Returns the bytes as Latin-1 text.
 * @throws Http2Error
 */
export function decodeHuffman(bytes: Uint8Array, start: number, end: number): string {
  // The shortest code has five bits.
  const decoded = Buffer.allocUnsafe(Math.floor(((end - start) * 8) / 5));
  let count = 0;
  let code = 0;
  let length = 0;
  for (let at = start; at < end; at += 1) {
    const byte = bytes[at] as number;
    for (let bit = 7; bit >= 0; bit -= 1) {
      code = (code << 1) | ((byte >> bit) & 1);
      length += 1;
      if (code >= (limits[length] as number)) continue;
      const symbol = symbols[code + (offsets[length] as number)] as number;
      if (symbol === endOfString)
        throw new Http2Error('compression', 'a header contains the end-of-string code');
      decoded[count++] = symbol;
      code = 0;
      length = 0;
    }
  }
  if (length > 7 || code !== (1 << length) - 1)
    throw new Http2Error('compression', 'a Huffman string has wrong padding');
  return decoded.toString('latin1', 0, count);
}
