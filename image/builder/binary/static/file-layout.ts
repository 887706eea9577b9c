import type { Segment } from '../../../base/formats/elf/file.ts';

export class FileLayout {
  readonly #pageSize: number;
  readonly #headLength: number;
  readonly #pieces: { readonly offset: number; readonly content: Uint8Array }[] = [];
  #length: number;

  /** @param headLength the length in bytes of the existing content, which stays at the start of the file. */
  constructor(pageSize: number, headLength: number) {
    this.#pageSize = pageSize;
    this.#headLength = headLength;
    this.#length = headLength;
  }

  /**
   * Appends a segment's content at a file offset that is congruent to the segment's address modulo the page
   * size.
   * @returns the segment with its new offset and sizes.
   */
  place(segment: Segment, content: Uint8Array): Segment {
    const distance = (segment.address - this.#length) % this.#pageSize;
    const fileOffset = this.#length + (distance < 0 ? distance + this.#pageSize : distance);
    this.#pieces.push({ offset: fileOffset, content });
    this.#length = fileOffset + content.length;
    return {
      ...segment,
      fileOffset,
      fileSize: content.length,
      alignment: this.#pageSize,
      memorySize: Math.max(segment.memorySize, content.length),
    };
  }

  /** Returns the whole file, which begins with `head`. The gaps between the parts are filled with zeros. */
  toBytes(head: Uint8Array): Buffer {
    const bytes = Buffer.alloc(this.#length);
    bytes.set(head.subarray(0, this.#headLength));
    for (const { offset, content } of this.#pieces) bytes.set(content, offset);
    return bytes;
  }
}
