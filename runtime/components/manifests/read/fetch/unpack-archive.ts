/** Unpacks a .tar.gz or .tar file in memory. Pure. */
import { gunzipSync } from 'node:zlib';
import { decodeEntries, TarError } from '../../../../base/formats/tar/decode.ts';
import type { SourceFile } from './fetched.ts';
import { limits, refuseExcess, requireWithin } from './limits.ts';
import { stepsOf } from './path-steps.ts';
import { SourceError } from './source-error.ts';

/**
 * Returns the files in a folder of the archive, and in the folders below it.
 * @throws SourceError
 */
export function unpackArchive(archive: Buffer, folder: string): readonly SourceFile[] {
  const isCompressed = archive[0] === 0x1f && archive[1] === 0x8b;
  try {
    return filesIn(isCompressed ? gunzip(archive) : archive, stepsOf(folder));
  } catch (error) {
    if (!(error instanceof TarError)) throw error;
    throw new SourceError(
      `The archive is not a complete .tar.gz or .tar file (${error.message}): make it with "tar -czf".`,
    );
  }
}

function gunzip(archive: Buffer): Buffer {
  try {
    return gunzipSync(archive, { maxOutputLength: limits.unpackedBytes.max });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code === 'ERR_BUFFER_TOO_LARGE' ? refuseExcess('unpackedBytes') : new TarError(message);
  }
}

function filesIn(tar: Buffer, folder: readonly string[]): readonly SourceFile[] {
  const read = (offset: number, length: number): Buffer => tar.subarray(offset, offset + length);
  // A later entry replaces an earlier one with the same path, as in tar.
  const files = new Map<string, Buffer | null>();
  let count = 0;
  for (const { name, kind, offset, sizeBytes } of decodeEntries(read)) {
    count += 1;
    requireWithin('entries', count);
    const bytes = read(offset, sizeBytes);
    if (bytes.length !== sizeBytes) throw new TarError('it ends within a file');
    const steps = stepsOf(name);
    if (kind !== 'directory' && folder.every((step, at) => steps[at] === step))
      files.set(steps.slice(folder.length).join('/'), kind === 'file' ? bytes : null);
  }
  return [...files].map(([path, bytes]) => ({ path, bytes }));
}
