/**
 * Names the update key that a version brings to its machines. The name is a line in the kernel image's
 * os-release, because machines that know no encryption refuse a manifest with further fields.
 */
import { partOf } from '../../../runtime/machine/updates/format.ts';
import { searchStream } from '../../../runtime/machine/updates/search-stream.ts';
import type { UpdateFile } from '../../../runtime/machine/updates/update-file.ts';

const field = 'TRIVET_KEY_FINGERPRINT=';

export function keyFingerprintLine(fingerprint: string): string {
  return field + fingerprint;
}

/** Returns undefined if the version has no update key. */
export async function readKeyFingerprint(update: UpdateFile): Promise<string | undefined> {
  const kernel = update.content(partOf(update.manifest, 'kernel'));
  return (await searchStream(kernel, new RegExp(`${field}SHA256:[0-9a-f]{64}`)))?.slice(field.length);
}
