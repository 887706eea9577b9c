/** Signs the update files that machines make from their slot (`runtime/machine/updates/copies/`). */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import {
  copiesName,
  copyFrame,
  copyFrameBytes,
  encodeCopies,
} from '../../../runtime/machine/updates/copies/copy-format.ts';
import { encryptFrame } from '../../../runtime/machine/updates/encryption.ts';
import type { UpdatePart } from '../../../runtime/machine/updates/format.ts';
import { inBlocks } from '../../../runtime/machine/updates/slot-writer.ts';
import {
  partOfSource,
  signedHead,
  type UpdateOptions,
  type UpdateSource,
  writeUpdate,
} from './write-update.ts';

type CopyOptions = Pick<UpdateOptions, 'manifest' | 'sources' | 'sign' | 'updateKey'>;

/**
 * Writes an update that also brings the signed heads, so that its machines can pass the version on.
 * @param copies the file that `writeCopies` has written with the same options, if there is one
 */
export async function writeUpdateWithCopies(options: UpdateOptions, copies?: string): Promise<void> {
  const file = copies ?? path.join(options.workDirectory, copiesName);
  if (copies === undefined) await writeCopies(options, file);
  await writeUpdate({ ...options, sources: [...options.sources, { kind: 'file', path: copiesName, file }] });
}

/** There is always a plain copy, for machines that lack the update key. Each pass serves all copies. */
export async function writeCopies(options: CopyOptions, output: string): Promise<void> {
  const keys = [...new Set([options.updateKey, undefined])];
  const described: UpdatePart[][] = [];
  for (const source of options.sources) described.push(await describePart(source, keys));
  const copies = await Promise.all(
    keys.map(async (updateKey, index) => {
      const parts = described.map((forms) => forms[index]!);
      const head = await signedHead({ ...options, updateKey }, parts);
      return { updateKey, head, whole: createHash('sha256').update(head) };
    }),
  );
  for (const { file } of options.sources)
    for await (const content of framesOf(file)) {
      const frame = copyFrame(content, undefined);
      for (const { updateKey, whole } of copies) whole.update(encryptFrame(updateKey, frame));
    }
  const signed = copies.map(({ head, whole }) => ({
    sha256: whole.digest('hex'),
    head: head.toString('base64'),
  }));
  await writeFile(output, encodeCopies(signed));
}

/** Returns a description for each key. */
async function describePart(
  source: UpdateSource,
  keys: readonly (string | undefined)[],
): Promise<UpdatePart[]> {
  const plain = createHash('sha256');
  const forms = keys.map((updateKey) => ({
    updateKey,
    stored: createHash('sha256'),
    frames: [] as number[],
  }));
  let sizeBytes = 0;
  for await (const content of framesOf(source.file)) {
    plain.update(content);
    sizeBytes += content.length;
    const frame = copyFrame(content, undefined);
    for (const { updateKey, stored, frames } of forms) {
      const bytes = encryptFrame(updateKey, frame);
      stored.update(bytes);
      frames.push(bytes.length);
    }
  }
  const sha256 = plain.digest('hex');
  return forms.map(({ stored, frames }) =>
    partOfSource(source, { sizeBytes, sha256, frames, storedSha256: stored.digest('hex') }),
  );
}

/** A frame's content is valid until the next one is requested. */
function framesOf(file: string): AsyncGenerator<Buffer> {
  return inBlocks(createReadStream(file, { highWaterMark: copyFrameBytes }), copyFrameBytes);
}
