/**
 * Searches bytes for many patterns in one pass, at a speed that does not depend on their number. It reads
 * only every third word of four bytes, because each occurrence of a pattern covers one such word. Pure.
 */

const strideBytes = 12;
export const minPatternBytes = strideBytes + 3;
const filterBits = 20;

export interface Pattern<Label> {
  /** At least `minPatternBytes`. */
  readonly bytes: Buffer;
  readonly label: Label;
}

const slotOf = (word: number): number => Math.imul(word, 0x9e3779b1) >>> (32 - filterBits);

export class ByteSearch<Label> {
  /** Marks the hashes of the words in `#byWord`, so that most words need no look-up. */
  readonly #filter = new Uint8Array(2 ** filterBits);
  readonly #byWord = new Map<number, (Pattern<Label> & { readonly offset: number })[]>();
  #longestBytes = 0;

  constructor(patterns: Iterable<Pattern<Label>>) {
    for (const pattern of patterns) {
      this.#longestBytes = Math.max(this.#longestBytes, pattern.bytes.length);
      for (let offset = 0; offset < strideBytes; offset += 1) {
        const word = pattern.bytes.readInt32LE(offset);
        this.#filter[slotOf(word)] = 1;
        if (!this.#byWord.has(word)) this.#byWord.set(word, []);
        this.#byWord.get(word)!.push({ ...pattern, offset });
      }
    }
  }

  get isEmpty(): boolean {
    return this.#longestBytes === 0;
  }

  /** Returns the label of a pattern that occurs in the bytes. */
  find(bytes: Uint8Array): Label | undefined {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const filter = this.#filter;
    for (let at = 0, last = bytes.length - 4; at <= last; at += strideBytes) {
      const word = view.getInt32(at, true);
      if (filter[slotOf(word)] === 0) continue;
      for (const { bytes: wanted, offset, label } of this.#byWord.get(word) ?? [])
        if (at >= offset && wanted.equals(bytes.subarray(at - offset, at - offset + wanted.length)))
          return label;
    }
    return undefined;
  }

  /** Returns a function like `find` for the consecutive pieces of one stream. */
  openStream(): (piece: Uint8Array) => Label | undefined {
    const overlap = Math.max(1, this.#longestBytes);
    let tail = Buffer.alloc(0);
    return (piece) => {
      const seam = Buffer.concat([tail, piece.subarray(0, overlap)]);
      tail = Buffer.from((piece.length < overlap ? seam : piece).subarray(-overlap));
      return this.find(seam) ?? this.find(piece);
    };
  }
}
