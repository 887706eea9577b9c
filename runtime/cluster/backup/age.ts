/**
 * Encrypts and decrypts a file in the format age (c2sp.org/age). The package `age-encryption` writes and
 * reads the header. The chunks are sealed here, because the package cannot read a part of a file.
 *
 * Two types of recipients are Trivet's own, and the program age skips them: an operator, and the machines of
 * a site without operators.
 */
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';
import type { Stanza } from 'age-encryption';
import { randomBytes } from '../../base/host/random.ts';
import type { ByteSink, ByteSource } from './byte-file.ts';
import { openAsOperator, sealForOperator } from './operator-copies.ts';

/** `keys` are those of `age-keygen`: public ones to write, and private ones to read. */
interface Keys {
  readonly keys: readonly string[];
  /** A file with a passphrase has no other recipient. */
  readonly passphrase: string;
  /** Operators' keys: as in a configuration to write, and in PEM to read. */
  readonly operators?: readonly string[];
}

export interface AgeKeys extends Keys {
  /** The key is the result of `siteKeyOf` in `keys/backup-keys.ts`. */
  readonly site?: { readonly name: string; readonly key: string } | undefined;
}

export interface ReadingKeys extends Keys {
  /** Is asked only for the file of a site without operators. */
  readonly findSiteKey?: (clusterName: string) => Promise<string | null>;
}

const magic = 'age-encryption.org/v1';
const tagBytes = 16;
const chunkBytes = 64 * 1024;
const sealedBytes = chunkBytes + tagBytes;
const saltBytes = 16;
const maxHeaderBytes = 64 * 1024;
const zeroNonce = Buffer.alloc(12);
const damaged = 'it is damaged or cut off. Use another copy';

export async function encrypting(file: ByteSink, keys: AgeKeys): Promise<ByteSink> {
  const { head, fileKey } = await makeHead(keys);
  await file.append(head);
  const key = deriveKey(fileKey, head.subarray(-saltBytes), 'payload');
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

/** Returns the header with the salt that follows it: an empty file without its only chunk. */
async function makeHead(keys: AgeKeys): Promise<{ head: Uint8Array; fileKey: Uint8Array }> {
  const { Encrypter } = await import('age-encryption');
  const encrypter = new Encrypter();
  let fileKey: Uint8Array | undefined;
  const wrapFileKey = (key: Uint8Array): Stanza[] => {
    fileKey = key;
    return ownStanzas(key, keys);
  };
  for (const recipient of keys.keys) encrypter.addRecipient(recipient);
  if (keys.passphrase === '') encrypter.addRecipient({ wrapFileKey });
  else encrypter.setPassphrase(keys.passphrase);
  const head = (await encrypter.encrypt('')).subarray(0, -tagBytes);
  return { head, fileKey: fileKey ?? (await readFileKey(head, keys)) };
}

function ownStanzas(fileKey: Uint8Array, { operators = [], site }: AgeKeys): Stanza[] {
  const stanza = (key: Buffer, ...args: string[]) => ({ args, body: seal(key, zeroNonce, fileKey) });
  const encode = (bytes: Buffer) => bytes.toString('base64').replace(/=+$/, '');
  const stanzas = operators.map((operator) => {
    const key = randomBytes(32);
    return stanza(key, 'trivet-operator', sealForOperator(encode(key), operator));
  });
  const salt = encode(randomBytes(saltBytes));
  return site ? [...stanzas, stanza(keyFromSite(site.key, salt), 'trivet-site', salt, site.name)] : stanzas;
}

/** Returns a file that is not encrypted as it is, unless keys of age are given. Rejects with a clause. */
export async function decrypting(file: ByteSource, given: ReadingKeys | null): Promise<ByteSource> {
  const start = await file.readAt(0, maxHeaderBytes);
  const keys = given ?? { keys: [], passphrase: '' };
  if (start.toString('latin1', 0, magic.length) !== magic) {
    if (!isExplicit(keys)) return file;
    throw new Error('it is not encrypted. If you expect that, leave out --identity and --passphrase-file');
  }
  const fileKey = await readFileKey(start, keys);
  const headerBytes = start.indexOf('\n', start.indexOf('\n--- ') + 1) + 1;
  const key = deriveKey(fileKey, await file.readAt(headerBytes, saltBytes), 'payload');
  const readChunk = chunkReader(file, key, headerBytes + saltBytes);
  const payloadBytes = (await file.size()) - headerBytes - saltBytes;
  const count = Math.max(1, Math.ceil(payloadBytes / sealedBytes));
  await readChunk(count - 1, true);
  return {
    size: async () => payloadBytes - count * tagBytes,
    readAt: (position, length) =>
      readRange(position, length, count, (index) => readChunk(index, index === count - 1)),
  };
}

async function readFileKey(start: Uint8Array, keys: ReadingKeys): Promise<Uint8Array> {
  const { Decrypter } = await import('age-encryption');
  const decrypter = new Decrypter();
  for (const identity of keys.keys) decrypter.addIdentity(identity);
  if (keys.passphrase !== '') decrypter.addPassphrase(keys.passphrase);
  // The last identity is asked only if no other fits, so its error is the one to report.
  let own: Promise<Uint8Array> | undefined;
  decrypter.addIdentity({ unwrapFileKey: (stanzas) => (own = openOwnStanzas(stanzas, keys)) });
  return await decrypter.decryptHeader(start).catch(async () => {
    await own;
    throw new Error(damaged);
  });
}

async function openOwnStanzas(stanzas: readonly Stanza[], keys: ReadingKeys): Promise<Uint8Array> {
  const copies = stanzas.filter(({ args }) => args[0] === 'trivet-operator');
  for (const { args, body } of copies)
    for (const privateKey of keys.operators ?? []) {
      const key = openAsOperator(args.slice(1), privateKey);
      const fileKey = key && unseal(Buffer.from(key, 'base64'), zeroNonce, body);
      if (fileKey) return fileKey;
    }
  const site = stanzas.find(({ args }) => /^trivet-site \S+ [a-z0-9-]+$/.test(args.join(' ')));
  if (site !== undefined) {
    const [, salt = '', name = ''] = site.args;
    const key = await keys.findSiteKey?.(name);
    const fileKey = key && unseal(keyFromSite(key, salt), zeroNonce, site.body);
    if (fileKey) return fileKey;
    throw new Error(
      `it is encrypted with the enrolment secret of the cluster ${name}: use a machine that has this secret, or give it with --passphrase-file FILE`,
    );
  }
  if (copies.length > 0)
    throw new Error(
      'it is encrypted to the operators of its site, and none of their keys is here: add --identity DIRECTORY/operator.key, or run this on an operator’s computer',
    );
  throw new Error(
    isExplicit(keys)
      ? 'it is encrypted for another key or passphrase: use that one'
      : 'it is encrypted: add --identity FILE or --passphrase-file FILE',
  );
}

function isExplicit({ keys, passphrase }: Keys): boolean {
  return keys.length > 0 || passphrase !== '';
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

function keyFromSite(key: string, salt: string): Buffer {
  return deriveKey(Buffer.from(key, 'base64'), Buffer.from(salt, 'base64'), `${magic}/trivet-site`);
}

function deriveKey(secret: Uint8Array, salt: Uint8Array, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, purpose, 32));
}

function seal(key: Buffer, nonce: Buffer, plain: Uint8Array): Buffer {
  const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: tagBytes });
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** Returns null for another key or changed bytes. */
function unseal(key: Buffer, nonce: Buffer, sealed: Uint8Array): Buffer | null {
  try {
    const cipher = createDecipheriv('chacha20-poly1305', key, nonce, { authTagLength: tagBytes });
    cipher.setAuthTag(sealed.subarray(-tagBytes));
    return Buffer.concat([cipher.update(sealed.subarray(0, -tagBytes)), cipher.final()]);
  } catch {
    return null;
  }
}
