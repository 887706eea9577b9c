/**
 * Repairs the files of snapshots. Each is named by its digest, which reveals a single flipped bit. A file
 * with more damage is removed, because restic can neither read it nor prune beside it.
 */
import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import { nextTurn } from '../../../base/host/time.ts';
import { runRestic } from '../restic/run-restic.ts';
import type { Session } from '../restic/session.ts';
import type { SmallFiles } from '../stores/small-files.ts';
import type { Snapshot } from './catalog.ts';

/** The search grows with the square of the size. */
const maxSearchedBytes = 16 * 1024;

export async function repairSnapshotFiles(session: Session): Promise<void> {
  const ids = (await runRestic(session, ['list', 'snapshots', '--no-lock'])).match(/\w{64}/g) ?? [];
  const intact: Snapshot[] = JSON.parse(
    await runRestic(session, ['snapshots', '--json', '--no-lock', '--no-cache']),
  );
  for (const id of ids)
    if (!intact.some((one) => one.id === id)) await repairSnapshotFile(session.smallFiles, id);
}

export async function repairSnapshotFile(files: SmallFiles, id: string): Promise<void> {
  const name = `snapshots/${id}`;
  const bytes = await files.read(name);
  if (hash('sha256', bytes) === id) return;
  // Snapshots are encrypted, so a text is the page of a proxy.
  const isText = isUtf8(bytes) && /\w/.test(String(bytes));
  if (isText || !bytes.equals(await files.read(name)))
    throw new Error(
      `The backups’ file ${name} arrives with wrong content: check the network or the disk. If they work, delete the file.`,
    );
  await ((await flipBack(bytes, id)) ? files.write(name, bytes) : files.remove(name));
}

/** Returns whether it has corrected the bytes. */
async function flipBack(bytes: Buffer, digest: string): Promise<boolean> {
  if (bytes.length > maxSearchedBytes) return false;
  for (const [index, byte] of bytes.entries()) {
    for (let bit = 0; bit < 8; bit += 1) {
      bytes[index] = byte ^ (1 << bit);
      if (hash('sha256', bytes) === digest) return true;
    }
    bytes[index] = byte;
    await nextTurn();
  }
  return false;
}
