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
  type SignedCopy,
} from '../../../runtime/machine/updates/copies/copy-format.ts';
import type { UpdatePart } from '../../../runtime/machine/updates/format.ts';
import { inBlocks } from '../../../runtime/machine/updates/slot-writer.ts';
import { signedHead, type UpdateOptions, type UpdateSource, writeUpdate } from './write-update.ts';

type CopyOptions = Pick<UpdateOptions, 'manifest' | 'sources' | 'sign' | 'updateKey'>;

/** Writes an update that also brings the signed heads, so that its machines can pass the version on. */
export async function writeUpdateWithCopies(options: UpdateOptions): Promise<void> {
  const file = path.join(options.workDirectory, copiesName);
  await writeCopies(options, file);
  await writeUpdate({ ...options, sources: [...options.sources, { kind: 'file', path: copiesName, file }] });
}

/** There is always a plain copy, for machines that lack the update key. */
export async function writeCopies(options: CopyOptions, output: string): Promise<void> {
  const copies: SignedCopy[] = [];
  for (const updateKey of new Set([options.updateKey, undefined]))
    copies.push(await signCopy({ ...options, updateKey }));
  await writeFile(output, encodeCopies(copies));
}

async function signCopy(options: CopyOptions): Promise<SignedCopy> {
  const { sources, updateKey } = options;
  const parts: UpdatePart[] = [];
  for (const source of sources) parts.push(await describePart(source, updateKey));
  const head = await signedHead(options, parts);
  const whole = createHash('sha256').update(head);
  for (const { file } of sources)
    for await (const content of framesOf(file)) whole.update(copyFrame(content, updateKey));
  return { sha256: whole.digest('hex'), head: head.toString('base64') };
}

async function describePart(source: UpdateSource, updateKey: string | undefined): Promise<UpdatePart> {
  const [plain, stored, frames] = [createHash('sha256'), createHash('sha256'), [] as number[]];
  let sizeBytes = 0;
  for await (const content of framesOf(source.file)) {
    const frame = copyFrame(content, updateKey);
    plain.update(content);
    stored.update(frame);
    frames.push(frame.length);
    sizeBytes += content.length;
  }
  const common = { sizeBytes, sha256: plain.digest('hex'), frames, storedSha256: stored.digest('hex') };
  if (source.kind !== 'file') return { kind: source.kind, ...common };
  return { kind: 'file', path: source.path ?? path.basename(source.file), ...common };
}

/** A frame's content is valid until the next one is requested. */
function framesOf(file: string): AsyncGenerator<Buffer> {
  return inBlocks(createReadStream(file, { highWaterMark: copyFrameBytes }), copyFrameBytes);
}
