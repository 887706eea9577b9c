/**
 * Encrypts and decrypts a file in the format age. Its chunks are sealed one by one, so any part can be read
 * without a clear copy on the disk.
 */

import { randomBytes } from '../../../base/host/random.ts';
import type { ByteSink, ByteSource } from '../byte-file.ts';
import {
  type AgeKeys,
  ageMagic,
  deriveKey,
  readHeader,
  seal,
  siteOf,
  tagBytes,
  unseal,
  writeHeader,
} from './header.ts';

const chunkBytes = 64 * 1024;
const sealedBytes = chunkBytes + tagBytes;
const saltBytes = 16;
const maxHeaderBytes = 64 * 1024;
const damaged = 'it is damaged or cut off. Use another copy';

export async function encrypting(file: ByteSink, keys: AgeKeys): Promise<ByteSink> {
  const [fileKey, salt] = [randomBytes(16), randomBytes(saltBytes)];
  const head = Buffer.concat([Buffer.from(writeHeader(fileKey, keys)), salt]);
  await file.append(head);
  const key = deriveKey(fileKey, salt, 'payload');
  const readChunk = chunkReader(file, key, head.length);
  let written = 0;
  // The last chunk is sealed differently, so a full one waits for the next byte.
  let tail = Buffer.alloc(0);
  const writeChunk = async (isLast: boolean): Promise<void> => {
    await file.append(seal(key, nonceOf(written, isLast), tail.subarray(0, chunkBytes)));
    [written, tail] = [written + 1, tail.subarray(chunkBytes)];
  };
  return {
    append: async (bytes) => {
      tail = Buffer.concat([tail, bytes]);
      while (tail.length > chunkBytes) await writeChunk(false);
    },
    readAt: (position, length) =>
      readRange(position, length, written + 1, async (index) =>
        index === written ? tail : readChunk(index, false),
      ),
    finish: () => writeChunk(true).then(file.finish),
  };
}

export interface ReadingKeys extends AgeKeys {
  /** Is asked only for the file of a site without operators. */
  readonly findSiteKey?: (clusterName: string) => Promise<string | null>;
}

/** Returns a file that is not encrypted as it is, unless keys of age are given. Rejects with a clause. */
export async function decrypting(file: ByteSource, given: ReadingKeys | null): Promise<ByteSource> {
  const start = await file.readAt(0, maxHeaderBytes);
  const keys = given ?? { keys: [], passphrase: '' };
  const isExplicit = keys.keys.length > 0 || keys.passphrase !== '';
  if (start.toString('latin1', 0, ageMagic.length) !== ageMagic) {
    if (!isExplicit) return file;
    throw new Error('it is not encrypted. If you expect that, leave out --identity and --passphrase-file');
  }
  let header = readHeader(start, keys);
  const name = siteOf(start);
  const siteKey = header === 'wrongKey' && name !== undefined && (await keys.findSiteKey?.(name));
  if (siteKey) header = readHeader(start, { ...keys, site: { name, key: siteKey } });
  if (header === 'damaged') throw new Error(damaged);
  if (header === 'wrongKey') throw new Error(explainWrongKey(start, isExplicit));
  const key = deriveKey(header.fileKey, await file.readAt(header.bytes, saltBytes), 'payload');
  const readChunk = chunkReader(file, key, header.bytes + saltBytes);
  const payloadBytes = (await file.size()) - header.bytes - saltBytes;
  const count = Math.max(1, Math.ceil(payloadBytes / sealedBytes));
  await readChunk(count - 1, true);
  return {
    size: async () => payloadBytes - count * tagBytes,
    readAt: (position, length) =>
      readRange(position, length, count, (index) => readChunk(index, index === count - 1)),
  };
}

function explainWrongKey(start: Buffer, isExplicit: boolean): string {
  const site = siteOf(start);
  if (site !== undefined)
    return `it is encrypted with the enrolment secret of the cluster ${site}: use a machine that has this secret, or give it with --passphrase-file FILE`;
  if (start.includes('\n-> trivet-operator '))
    return 'it is encrypted to the operators of its site, and none of their keys is here: add --identity DIRECTORY/operator.key, or run this on an operator’s computer';
  return isExplicit
    ? 'it is encrypted for another key or passphrase: use that one'
    : 'it is encrypted: add --identity FILE or --passphrase-file FILE';
}

function chunkReader({ readAt }: Pick<ByteSource, 'readAt'>, key: Buffer, start: number) {
  return async (index: number, isLast: boolean): Promise<Buffer> => {
    const chunk = unseal(key, nonceOf(index, isLast), await readAt(start + index * sealedBytes, sealedBytes));
    if (chunk === null) throw new Error(damaged);
    return chunk;
  };
}

async function readRange(
  position: number,
  length: number,
  count: number,
  readChunk: (index: number) => Promise<Buffer>,
): Promise<Buffer> {
  const chunks = [];
  const end = Math.min(count, Math.ceil((position + length) / chunkBytes));
  for (let index = Math.floor(position / chunkBytes); index < end; index += 1)
    chunks.push(await readChunk(index));
  return Buffer.concat(chunks).subarray(position % chunkBytes, (position % chunkBytes) + length);
}

function nonceOf(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 5, 6);
  nonce[11] = Number(isLast);
  return nonce;
}
