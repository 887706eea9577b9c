/** Makes patches between small updates. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { UpdateFile } from '../../../../runtime/machine/updates/update-file.ts';
import { writePatch } from '../write-patch.ts';

/**
 * Returns the bytes of the patch.
 * @param from the bytes of the full update to the old version
 * @param to the bytes of the full update to the new version
 */
export async function makePatch(from: Uint8Array, to: Uint8Array, publicKey: string): Promise<Buffer> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-patch-'));
  const open = (name: string, bytes: Uint8Array): Promise<UpdateFile> => {
    writeFileSync(path.join(directory, name), bytes);
    return UpdateFile.open(path.join(directory, name), publicKey);
  };
  const updates = [await open('from', from), await open('to', to)] as const;
  try {
    const output = path.join(directory, 'x.patch');
    await writePatch({ from: updates[0], to: updates[1], output, cache: { directory } });
    return readFileSync(output);
  } finally {
    for (const update of updates) await update.close();
    rmSync(directory, { recursive: true });
  }
}
