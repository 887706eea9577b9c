/**
 * The form of every file in a fleet's bucket: a line of JSON, the compressed and encrypted content, and an
 * Ed25519 signature of both. The line names the file's kind and site, so that no file can stand in for
 * another.
 */
import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject, sign, verify } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { randomBytes } from '../../../base/host/random.ts';
import { FleetError } from '../../../machine/updates/source/fleet-error.ts';
import { idOf, makeReaderKey, type ReaderKey, sharedKey, verifyingKey } from './keys.ts';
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
  /** Facts that are needed before the file can be opened. */
  preface: z.unknown().optional(),
});

export const sealedSecretSchema = headerSchema.pick({ sender: true, keys: true });
type SealedSecret = z.infer<typeof sealedSecretSchema>;

export interface Subject {
  readonly kind: FileKind;
  readonly site: string;
}

type Purpose = Readonly<Record<keyof Subject, string>>;

/** @throws `FleetError` if readers would refuse the file for its size */
export function seal(
  content: unknown,
  {
    kind,
    site,
    signer,
    readers,
    preface,
  }: Subject & {
    readonly signer: KeyObject;
    readonly readers: readonly string[];
    readonly preface?: object | undefined;
  },
): Buffer {
  const [key, plain] = [randomBytes(32), Buffer.from(JSON.stringify(content))];
  const header = JSON.stringify({ format: 1, kind, site, ...wrap(key, readers, { kind, site }), preface });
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
  {
    kind,
    site,
    signer,
    reader,
  }: Subject & { readonly signer: string | readonly string[]; readonly reader: ReaderKey },
): Content {
  if (file.length > maxFileBytes[kind])
    throw refusalOf({ kind, site }, `is larger than ${maxFileBytes[kind] / 1024} KiB`);
  if (!isSignedBy(file, signer))
    throw refusalOf(
      { kind, site },
      'cannot be trusted: it is incomplete, was changed, or was signed with another key',
    );
  return openVerified(file, schema, { kind, site, reader });
}

/** Like `open`, for a file that the caller has verified. */
export function openVerified<Content>(
  file: Buffer,
  schema: z.ZodType<Content>,
  { kind, site, reader }: Subject & { readonly reader: ReaderKey },
): Content {
  const refusal = (reason: string) => refusalOf({ kind, site }, reason);
  const signed = file.subarray(0, -signatureBytes);
  try {
    const end = signed.indexOf('\n');
    const header = headerSchema.parse(JSON.parse(signed.toString('utf8', 0, end)));
    if (header.kind !== kind || header.site !== site) throw refusal('is a copy of another file');
    const key = unwrap(header, reader, { kind, site });
    const advice = ': wait for the site’s next poll if your key is new, or else ask the fleet’s owner';
    if (key === null) throw refusal(`is encrypted for another key${kind === 'report' ? advice : ''}`);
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

/** @param signer a public key, or several of which one is enough */
export function isSignedBy(file: Buffer, signer: string | readonly string[]): boolean {
  const [signed, signature] = [file.subarray(0, -signatureBytes), file.subarray(-signatureBytes)];
  return [signer].flat().some((key) => verify(null, signed, verifyingKey(key), signature));
}

/** The result is not verified. */
export function readPreface(file: Buffer): unknown {
  return readHeader(file)?.preface;
}

/** Encrypts a short text. The document that carries the result must be signed. */
export function sealSecret(text: string, site: string, readers: readonly string[]): SealedSecret {
  return wrap(Buffer.from(text), readers, { kind: 'secret', site });
}

/** Returns null if it is encrypted for other keys. */
export function openSecret(sealed: SealedSecret, site: string, reader: ReaderKey): string | null {
  try {
    return unwrap(sealed, reader, { kind: 'secret', site })?.toString() ?? null;
  } catch {
    return null;
  }
}

function refusalOf({ kind, site }: Subject, reason: string): FleetError {
  return new FleetError(`The ${kind} of ${site} ${reason}.`);
}

function readHeader(file: Buffer) {
  try {
    return headerSchema.parse(JSON.parse(file.toString('utf8', 0, file.indexOf('\n'))));
  } catch {
    return null;
  }
}

function wrap(secret: Buffer, readers: readonly string[], purpose: Purpose): SealedSecret {
  const sender = makeReaderKey();
  const copyFor = (reader: string) => encrypt(secret, sharedKey(sender, reader), purpose).toString('base64');
  return {
    sender: sender.publicKey,
    keys: Object.fromEntries(readers.map((reader) => [idOf(reader), copyFor(reader)])),
  };
}

function unwrap({ sender, keys }: SealedSecret, reader: ReaderKey, purpose: Purpose): Buffer | null {
  const own = findReader(keys, reader);
  return own
    ? decrypt(Buffer.from(keys[idOf(own.publicKey)]!, 'base64'), sharedKey(own, sender), purpose)
    : null;
}

function findReader(keys: SealedSecret['keys'], reader: ReaderKey): ReaderKey | undefined {
  return [reader, ...(reader.others ?? [])].find(({ publicKey }) => idOf(publicKey) in keys);
}

/** The subject is authenticated, so that a site cannot sign the content of another site as its own. */
function encrypt(plain: Buffer, key: Buffer, { kind, site }: Purpose): Buffer {
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(`${kind} ${site}`));
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function decrypt(sealed: Buffer, key: Buffer, { kind, site }: Purpose): Buffer {
  const decipher = createDecipheriv('aes-256-gcm', createSecretKey(key), nonce, { authTagLength: tagBytes })
    .setAAD(Buffer.from(`${kind} ${site}`))
    .setAuthTag(sealed.subarray(-tagBytes));
  return Buffer.concat([decipher.update(sealed.subarray(0, -tagBytes)), decipher.final()]);
}
