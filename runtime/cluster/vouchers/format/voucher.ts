/**
 * A voucher gives one machine the right to enrol once, or lets a cluster take a batch of machines over. Its
 * text is `v1.PAYLOAD.SIGNATURE.KEY`. The last three parts are in base64url: the payload in JSON, the batch
 * key's signature over it, and the voucher's own private key. A machine shows only the first three parts to
 * others. It signs its own statements with the private key, which never leaves the machine.
 */
import { createHash, type KeyObject, sign, verify } from 'node:crypto';
import * as z from 'zod';
import { generateKeyPairSync } from '../../../base/host/random.ts';
import {
  exactBase64,
  fingerprintOf,
  formatBatchKey,
  parseBatchKey,
  privateKeyOf,
  publicKeyOf,
  rawPublicKey,
  seedOf,
} from './batch-key.ts';
import { voucherIdOf } from './voucher-id.ts';

const payloadSchema = z.strictObject({
  /**
   * `device` lets one machine join or create the cluster. `claim` lets an existing cluster take the batch
   * over.
   */
  kind: z.enum(['device', 'claim']),
  /** The voucher's own public key: 32 bytes in base64url. */
  key: z.string().length(43),
  /** The key that must have signed the voucher. */
  batchKey: z.string().length(46),
  batch: z.string().regex(/^[0-9a-f]{8}$/),
  cluster: z.string().min(1).max(63),
  name: z.string().min(1).max(63).nullable(),
  serial: z.string().min(1).max(64).nullable(),
});
type Payload = z.infer<typeof payloadSchema>;

/** The part of a voucher that may be shown to anybody who knows the enrolment secret. */
export interface PublicVoucher extends Omit<Payload, 'key'> {
  /** The first 12 digits of `fingerprint`, in three groups: `1a2b-3c4d-5e6f`. */
  readonly id: string;
  /** The first 32 hexadecimal digits of the SHA-256 of the voucher's public key. */
  readonly fingerprint: string;
  readonly publicKey: KeyObject;
  /** `v1.PAYLOAD.SIGNATURE` */
  readonly text: string;
}

export interface Voucher extends PublicVoucher {
  readonly privateKey: KeyObject;
}

const maxPayload = 2_048;
/** The beginning of the signed bytes. No other document that a batch's key signs begins with this text. */
const purpose = 'trivet voucher v1\n';

/** Makes a new voucher. `secretText` contains its private key, but `text` does not. */
export function issueVoucher(
  batchPrivateKey: KeyObject,
  fields: Pick<Payload, 'kind' | 'batch' | 'cluster' | 'name' | 'serial'>,
): Voucher & { readonly secretText: string } {
  const { privateKey } = generateKeyPairSync('ed25519');
  const { kind, batch, cluster, name, serial } = fields;
  const payload: Payload = {
    kind,
    key: rawPublicKey(privateKey).toString('base64url'),
    batchKey: formatBatchKey(batchPrivateKey),
    batch,
    cluster,
    name,
    serial,
  };
  const bytes = Buffer.from(JSON.stringify(payloadSchema.parse(payload)));
  const signature = sign(null, signedBytes(bytes), batchPrivateKey);
  const secret = seedOf(privateKey).toString('base64url');
  const secretText = `v1.${bytes.toString('base64url')}.${signature.toString('base64url')}.${secret}`;
  return { ...parseVoucher(secretText)!, secretText };
}

/** Null if the text is not a voucher, or if its signature or its private key does not match. */
export function parseVoucher(text: string): Voucher | null {
  const end = text.lastIndexOf('.');
  const shown = parsePublicVoucher(text.slice(0, Math.max(0, end)));
  const seed = exactBase64(text.slice(end + 1), 32);
  if (shown === null || seed === null) return null;
  const privateKey = privateKeyOf(seed);
  return rawPublicKey(privateKey).equals(rawPublicKey(shown.publicKey)) ? { ...shown, privateKey } : null;
}

/**
 * Reads a voucher without its private key. Null if the text is invalid or its signature does not match. The
 * caller must check whether the batch is trusted.
 */
export function parsePublicVoucher(text: string): PublicVoucher | null {
  const [version, encoded = '', signed = '', ...more] = text.split('.');
  if (version !== 'v1' || more.length > 0 || encoded.length > maxPayload) return null;
  const bytes = exactBase64(encoded, null);
  const signature = exactBase64(signed, 64);
  const payload = bytes && readPayload(bytes);
  const batchKey = payload && parseBatchKey(payload.batchKey);
  const own = payload && exactBase64(payload.key, 32);
  if (!bytes || !signature || !payload || !batchKey || !own) return null;
  if (!verify(null, signedBytes(bytes), batchKey, signature)) return null;
  const { key: _, ...fields } = payload;
  const fingerprint = fingerprintOf(own);
  return { ...fields, id: voucherIdOf(fingerprint), fingerprint, publicKey: publicKeyOf(own), text };
}

/**
 * Signs a statement with the voucher's own key and returns the signature in base64url. The first word of a
 * statement names its purpose.
 */
export function signStatement(voucher: Voucher, statement: readonly string[]): string {
  return sign(null, statementBytes(voucher.id, statement), voucher.privateKey).toString('base64url');
}

export function isStatementSigned(
  voucher: PublicVoucher,
  statement: readonly string[],
  signature: string,
): boolean {
  const bytes = exactBase64(signature, 64);
  return bytes !== null && verify(null, statementBytes(voucher.id, statement), voucher.publicKey, bytes);
}

/** Encoded as JSON, so that two different statements never give the same text. */
function statementBytes(id: string, statement: readonly string[]): Buffer {
  return createHash('sha256')
    .update(JSON.stringify(['trivet statement v1', id, ...statement]))
    .digest();
}

function signedBytes(payload: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from(purpose), payload]);
}

function readPayload(bytes: Buffer): Payload | null {
  try {
    const parsed = payloadSchema.safeParse(JSON.parse(bytes.toString('utf8')));
    return parsed.success ? parsed.data : null;
  } catch {
    return null;
  }
}
