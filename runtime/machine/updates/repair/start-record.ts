/** The sector in which the initrd counts the starts of a slot (`image/builder/root/initrd/damaged-slot`). */

import { fsyncSync, writeSync } from 'node:fs';
import { openScoped } from '../../../base/files/scoped-file.ts';
import type { VeritySlot } from '../../../base/helper.ts';
import { readingFile } from '../kernel-image.ts';
import { sizeOfDevice } from '../slot-writer.ts';

const recordBytes = 512;

/** Returns the count, or `left` if the initrd has left the slot because of damage. Null without a record. */
export function readStarts({ hashes, rootHash }: VeritySlot): string | null {
  try {
    const text = readingFile(hashes, (read) =>
      read(sizeOfDevice(hashes) - recordBytes, recordBytes),
    ).toString('latin1');
    return new RegExp(`^trivet-starts ${rootHash} (\\w+)`).exec(text)?.[1] ?? null;
  } catch {
    return null;
  }
}

/** Writes nothing without a record, because the sector may then belong to the hash tree. */
export function clearStarts(slot: VeritySlot): void {
  if ((readStarts(slot) ?? '0') === '0') return;
  const record = Buffer.concat([Buffer.from(`trivet-starts ${slot.rootHash} 0\n`)], recordBytes);
  using opened = openScoped(slot.hashes, 'r+');
  writeSync(opened.descriptor, record, 0, recordBytes, sizeOfDevice(slot.hashes) - recordBytes);
  fsyncSync(opened.descriptor);
}
