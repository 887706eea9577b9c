/**
 * The recovery key of a data partition, encrypted for one operator: `recovery/NAME.json` on the boot
 * partition. A shared secret is computed from the operator's key and an ephemeral key of the machine (ECDH on
 * P-256). HKDF-SHA256 derives the AES-256-GCM key from that secret. The fields that name the machine, the
 * volume and the operator are authenticated too, so that changes to them are detected.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import * as z from 'zod';
import { orNull } from '../../base/or-null.ts';

const fileLimitCharacters = 16 * 1024;
const nonceBytes = 12;
const tagBytes = 16;
const purpose = 'trivet recovery key 1';

const sealedSchema = z.strictObject({
  format: z.literal(1),
  /** The machine's host name when the key was made. */
  machine: z.string().max(64),
  /** The UUID in the partition's LUKS header. */
  volume: z.string().max(64),
  operator: z.string().max(63),
  /** The operator's public key, in DER (SPKI) and Base64, as in the recipe's `operators`. */
  operatorKey: z.base64().max(256),
  /** The machine's ephemeral public key, in the same form. */
  ephemeralKey: z.base64().max(256),
  nonce: z.base64().max(32),
  /** The encrypted key, followed by the authentication tag. */
  sealed: z.base64().max(1024),
});
type SealedFile = z.infer<typeof sealedSchema>;

export interface Receiver {
  readonly name: string;
  /** The public key in DER (SPKI), as Base64. */
  readonly key: string;
}

/** The machine and the volume that a sealed key belongs to. */
export type Origin = Pick<SealedFile, 'machine' | 'volume'>;

export type Opened =
  | { readonly kind: 'opened'; readonly key: string; readonly origin: Origin }
  /** The key is sealed for the operator named here. */
  | { readonly kind: 'other'; readonly operator: string; readonly operatorKey: string }
  /** `reason` is a clause that the caller inserts into a sentence. */
  | { readonly kind: 'damaged'; readonly reason: string };

/** The text of the file. Each call gives a different text. */
export function sealKey(key: string, receiver: Receiver, origin: Origin): string {
  const ephemeral = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const nonce = randomBytes(nonceBytes);
  const head = {
    format: 1 as const,
    machine: origin.machine,
    volume: origin.volume,
    operator: receiver.name,
    operatorKey: receiver.key,
    ephemeralKey: toText(ephemeral.publicKey),
    nonce: nonce.toString('base64'),
  };
  const secret = agree(ephemeral.privateKey, fromText(receiver.key), head);
  const cipher = createCipheriv('aes-256-gcm', secret, nonce).setAAD(authenticated(head));
  const sealed = Buffer.concat([cipher.update(key, 'utf8'), cipher.final(), cipher.getAuthTag()]);
  return `${JSON.stringify({ ...head, sealed: sealed.toString('base64') }, null, 2)}\n`;
}

/** @param privateKey the operator's private key, in PEM. */
export function openSealedKey(text: string, privateKey: string): Opened {
  const file = parse(text);
  if (file === null)
    return { kind: 'damaged', reason: 'it is not a recovery key file that this version of Trivet knows' };
  const own = createPrivateKey(privateKey);
  if (file.operatorKey !== toText(createPublicKey(own)))
    return { kind: 'other', operator: file.operator, operatorKey: file.operatorKey };
  try {
    const sealed = Buffer.from(file.sealed, 'base64');
    const secret = agree(own, fromText(file.ephemeralKey), file);
    const decipher = createDecipheriv('aes-256-gcm', secret, Buffer.from(file.nonce, 'base64'), {
      authTagLength: tagBytes,
    })
      .setAAD(authenticated(file))
      .setAuthTag(sealed.subarray(-tagBytes));
    const key = Buffer.concat([decipher.update(sealed.subarray(0, -tagBytes)), decipher.final()]);
    return {
      kind: 'opened',
      key: key.toString('utf8'),
      origin: { machine: file.machine, volume: file.volume },
    };
  } catch {
    return { kind: 'damaged', reason: 'it was changed since the machine wrote it' };
  }
}

function parse(text: string): SealedFile | null {
  if (text.length > fileLimitCharacters) return null;
  return orNull(() => sealedSchema.safeParse(JSON.parse(text)).data ?? null);
}

type Head = Omit<SealedFile, 'sealed'>;

function agree(privateKey: KeyObject, publicKey: KeyObject, head: Head): Uint8Array {
  const shared = diffieHellman({ privateKey, publicKey });
  const salt = Buffer.concat([
    Buffer.from(head.ephemeralKey, 'base64'),
    Buffer.from(head.operatorKey, 'base64'),
  ]);
  return new Uint8Array(hkdfSync('sha256', shared, salt, purpose, 32));
}

function authenticated({ format, machine, volume, operator }: Head): Buffer {
  return Buffer.from(JSON.stringify([format, machine, volume, operator]));
}

function toText(publicKey: KeyObject): string {
  return publicKey.export({ format: 'der', type: 'spki' }).toString('base64');
}

function fromText(text: string): KeyObject {
  return createPublicKey({ key: Buffer.from(text, 'base64'), format: 'der', type: 'spki' });
}
