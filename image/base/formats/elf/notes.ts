/** Notes: named pieces of data that an ELF file carries in segments of their own. */
import { alignUp, decodeRecord, encodeRecord } from '../../../../runtime/base/formats/struct.ts';
import { type ElfFile, segmentsOf } from './file.ts';
import * as layout from './layout.ts';

/** Encodes a note. Its length is a multiple of four. */
export function encodeNote(name: string, content: Uint8Array): Uint8Array {
  const nameBytes = Buffer.from(`${name}\0`, 'latin1');
  const contentStart = layout.noteHeaderSize + alignUp(nameBytes.length, 4);
  const note = new Uint8Array(contentStart + alignUp(content.length, 4));
  const header = { nameSize: nameBytes.length, contentSize: content.length, type: 0 };
  note.set(encodeRecord(layout.noteHeader, layout.noteHeaderSize, header));
  note.set(nameBytes, layout.noteHeaderSize);
  note.set(content, contentStart);
  return note;
}

/** The content of the first note with that name, as a view into the file. Null when there is none. */
export function findNote(file: ElfFile, name: string): Uint8Array | null {
  for (const segment of segmentsOf(file, 'note')) {
    const end = segment.fileOffset + segment.fileSize;
    for (let at = segment.fileOffset; at + layout.noteHeaderSize <= end;) {
      const header = decodeRecord(layout.noteHeader, file.bytes, at);
      const nameStart = at + layout.noteHeaderSize;
      const contentStart = nameStart + alignUp(header.nameSize, 4);
      const found = Buffer.from(file.bytes.subarray(nameStart, nameStart + header.nameSize)).toString(
        'latin1',
      );
      // Some writers count the zero byte at the end of the name, others do not.
      if (found.replace(/\0$/, '') === name) {
        return file.bytes.subarray(contentStart, contentStart + header.contentSize);
      }
      at = contentStart + alignUp(header.contentSize, 4);
    }
  }
  return null;
}
