/**
 * The form of every file in a fleet's bucket: a line of JSON, the compressed and encrypted content, and an
 * Ed25519 signature of both. The line names the file's kind and site, so that no file can stand in for
 * another.
 */
import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  verify,
} from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { FleetError } from '../../../machine/updates/source/fleet-error.ts';
import { makeReaderKey, type ReaderKey, sharedKey, verifyingKey } from './keys.ts';
import { type FileKind, maxContentBytes, maxFileBytes } from './layout.ts';

const signatureBytes = 64;
const tagBytes = 16;
/** Each key encrypts only one message. */
const nonce = Buffer.alloc(12);

const headerSchema = z.object({
  format: z.literal(1),
  kind: z.string(),
  site: z.string(),
  /** An ephemeral public key. */
  sender: z.string(),
  /** The content's key, encrypted for each reader. */
  keys: z.record(z.string(), z.string()),
});

export interface Subject {
  readonly kind: FileKind;
  readonly site: string;
}

/** @throws `FleetError` if readers would refuse the file for its size */
export function seal(
  content: unknown,
  {
    kind,
    site,
    signer,
    readers,
  }: Subject & { readonly signer: KeyObject; readonly readers: readonly string[] },
): Buffer {
  const [sender, key, plain] = [makeReaderKey(), randomBytes(32), Buffer.from(JSON.stringify(content))];
  const copyFor = (reader: string) =>
    encrypt(key, sharedKey(sender, reader), { kind, site }).toString('base64');
  const keys = Object.fromEntries(readers.map((reader) => [idOf(reader), copyFor(reader)]));
  const header = JSON.stringify({ format: 1, kind, site, sender: sender.publicKey, keys });
  const signed = Buffer.concat([Buffer.from(`${header}\n`), encrypt(gzipSync(plain), key, { kind, site })]);
  if (plain.length > maxContentBytes[kind] || signed.length + signatureBytes > maxFileBytes[kind])
    throw new FleetError(
      `The ${kind} of ${site} is too large: the limit is ${maxContentBytes[kind] / 1024} KiB, and ${maxFileBytes[kind] / 1024} KiB when compressed.`,
    );
  return Buffer.concat([signed, sign(null, signed, signer)]);
}

/**
 * Parses nothing before the signature is verified.
 * @throws `FleetError`, whose message quotes nothing from the file
 */
export function open<Content>(
  file: Buffer,
  schema: z.ZodType<Content>,
  { kind, site, signer, reader }: Subject & { readonly signer: string; readonly reader: ReaderKey },
): Content {
  const refusal = (reason: string) => new FleetError(`The ${kind} of ${site} ${reason}.`);
  if (file.length > maxFileBytes[kind]) throw refusal(`is larger than ${maxFileBytes[kind] / 1024} KiB`);
  const signed = file.subarray(0, -signatureBytes);
  if (!verify(null, signed, verifyingKey(signer), file.subarray(-signatureBytes)))
    throw refusal('cannot be trusted: it is incomplete, was changed, or was signed with another key');
  try {
    const end = signed.indexOf('\n');
    const header = headerSchema.parse(JSON.parse(signed.toString('utf8', 0, end)));
    if (header.kind !== kind || header.site !== site) throw refusal('is a copy of another file');
    const copy = header.keys[idOf(reader.publicKey)];
    if (copy === undefined) throw refusal('is encrypted for another key');
    const key = decrypt(Buffer.from(copy, 'base64'), sharedKey(reader, header.sender), { kind, site });
    const packed = decrypt(signed.subarray(end + 1), key, { kind, site });
    return schema.parse(
      JSON.parse(gunzipSync(packed, { maxOutputLength: maxContentBytes[kind] }).toString()),
    );
  } catch (error) {
    throw error instanceof FleetError
      ? error
      : refusal('has a form that this version does not know: update Trivet');
  }
}

function idOf(publicKey: string): string {
  return hash('sha256', publicKey).slice(0, 16);
}

/** The subject is authenticated, so that a site cannot sign the content of another site as its own. */
function encrypt(plain: Buffer, key: Buffer, { kind, site }: Subject): Buffer {
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(`${kind} ${site}`));
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function decrypt(sealed: Buffer, key: Buffer, { kind, site }: Subject): Buffer {
  const decipher = createDecipheriv('aes-256-gcm', createSecretKey(key), nonce, { authTagLength: tagBytes })
    .setAAD(Buffer.from(`${kind} ${site}`))
    .setAuthTag(sealed.subarray(-tagBytes));
  return Buffer.concat([decipher.update(sealed.subarray(0, -tagBytes)), decipher.final()]);
}
