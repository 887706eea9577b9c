/** Writes a PE file without code, whose sections `runtime/machine/updates/kernel-image.ts` can read. Pure. */
import {
  coffBytes,
  headerPointerOffset,
  sectionBytes,
  sectorBytes,
} from '../../../runtime/machine/updates/kernel-image.ts';

const headerOffset = 64;

export function encodeSections(sections: Readonly<Record<string, string>>): Buffer {
  const head = Buffer.alloc(sectorBytes);
  head.write('MZ');
  head.writeUInt32LE(headerOffset, headerPointerOffset);
  head.write('PE', headerOffset);
  head.writeUInt16LE(Object.keys(sections).length, headerOffset + 6);
  let offset = head.length;
  const contents = Object.entries(sections).map(([name, text], index) => {
    const [content, at] = [Buffer.from(text), headerOffset + coffBytes + index * sectionBytes];
    head.write(name, at);
    // These are the sizes in memory and in the file, and the place in the file.
    head.writeUInt32LE(content.length, at + 8);
    head.writeUInt32LE(content.length, at + 16);
    head.writeUInt32LE(offset, at + 20);
    offset += content.length;
    return content;
  });
  return Buffer.concat([head, ...contents]);
}
