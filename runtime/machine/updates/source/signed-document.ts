/**
 * A JSON document with signatures. The signed text is stored as a string, so that the signatures cover
 * exactly these bytes. Pure.
 */
import { createHash, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import * as z from 'zod';
import { orNull } from '../../../base/or-null.ts';
import { FleetError } from './fleet-error.ts';

export const maxDocumentBytes = 4 * 1024 * 1024;

/** An Ed25519 public key: its SPKI form in Base64. */
export const publicKeySchema = z.string().regex(/^MCowBQYDK2VwAyEA[A-Za-z0-9+/]{43}=$/, {
  message: 'must be an Ed25519 public key: its SPKI form in Base64',
});

export const signedDocumentSchema = z.object({
  signed: z.string(),
  signatures: z
    .array(z.object({ key: z.string().regex(/^[0-9a-f]{64}$/), signature: z.base64().length(88) }))
    .min(1)
    .max(20),
});

export type SignedDocument = z.infer<typeof signedDocumentSchema>;

/**
 * @param name the file's name, for the message
 * @throws `FleetError`
 */
export function parseSignedDocument(text: string, name: string): SignedDocument {
  const document = signedDocumentSchema.safeParse(orNull(() => JSON.parse(text)));
  if (document.success) return document.data;
  const found = /^\s*</.test(text) ? 'a web page' : 'something else';
  throw new FleetError(
    `${name} is not a signed file of an update source, but ${found}. Does a proxy or a login page answer instead of the server?`,
  );
}

export function signDocument(content: unknown, keys: readonly KeyObject[]): SignedDocument {
  const signed = JSON.stringify(content);
  return {
    signed,
    signatures: keys.map((key) => ({
      key: fingerprintOf(publicKeyOf(key)),
      signature: sign(null, Buffer.from(signed), key).toString('base64'),
    })),
  };
}

/** Returns how many of these public keys have signed the document. */
export function countSigners({ signed, signatures }: SignedDocument, publicKeys: readonly string[]): number {
  const isValid = (publicKey: string): boolean => {
    const fingerprint = fingerprintOf(publicKey);
    const key = createPublicKey({ key: Buffer.from(publicKey, 'base64'), format: 'der', type: 'spki' });
    return signatures.some(
      (each) =>
        each.key === fingerprint &&
        verify(null, Buffer.from(signed), key, Buffer.from(each.signature, 'base64')),
    );
  };
  return [...new Set(publicKeys)].filter(isValid).length;
}

/**
 * Reads the signed text. Call it only after the signatures were checked.
 * @throws `FleetError`
 */
export function readContent<Schema extends z.ZodType>(
  { signed }: SignedDocument,
  schema: Schema,
  name: string,
): z.infer<Schema> {
  const content = schema.safeParse(orNull(() => JSON.parse(signed)));
  if (content.success) return content.data;
  const issue = content.error.issues[0];
  throw new FleetError(
    `${name} has a form that this version does not know: ${issue?.path.join('.')}: ${issue?.message}. A newer version of Trivet may be needed.`,
  );
}

/** Returns the public half of a key, as in `publicKeySchema`. */
export function publicKeyOf(key: KeyObject | string): string {
  return createPublicKey(key).export({ type: 'spki', format: 'der' }).toString('base64');
}

/** @param publicKey as in `publicKeySchema` */
export function toPem(publicKey: string): string {
  return `-----BEGIN PUBLIC KEY-----\n${publicKey}\n-----END PUBLIC KEY-----\n`;
}

function fingerprintOf(publicKey: string): string {
  return createHash('sha256').update(Buffer.from(publicKey, 'base64')).digest('hex');
}
