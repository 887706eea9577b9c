/** A site key is one secret word with all that a cluster needs to be a site of a fleet. */
import type { KeyObject } from 'node:crypto';
import * as z from 'zod';
import { sitePattern } from '../../../config/addons/fleet.ts';
import { publicKeyOf, publicKeySchema } from '../../../machine/updates/source/signed-document.ts';
import { locationSchema } from '../bucket/bucket.ts';
import { deriveReaderKey, deriveSigningKey, type ReaderKey, readerSchema } from './keys.ts';

const prefix = 's1.';
export const keySecretName = { namespace: 'kube-system', name: 'trivet-fleet' };

const fieldsSchema = z.object({
  name: z.string().regex(sitePattern),
  /** The site's private keys are derived from it. */
  seed: z.base64().length(44),
  fleetKey: publicKeySchema,
  bucket: locationSchema,
  credential: z.object({ id: z.string(), secret: z.string() }),
  /** `labels` and `readers` apply until the site has accepted a configuration. */
  labels: z.record(z.string(), z.string()),
  readers: z.array(readerSchema),
});
type Fields = z.infer<typeof fieldsSchema>;

export interface SiteKey extends Fields {
  readonly text: string;
  readonly signer: KeyObject;
  /** The public half of `signer`. */
  readonly signingKey: string;
  readonly reader: ReaderKey;
}

export function makeSiteKey(fields: Fields): SiteKey {
  const seed = Buffer.from(fields.seed, 'base64');
  const signer = deriveSigningKey(seed);
  const text = prefix + Buffer.from(JSON.stringify(fields)).toString('base64url');
  return { ...fields, text, signer, signingKey: publicKeyOf(signer), reader: deriveReaderKey(seed) };
}

/** Returns null if the text is no site key. */
export function parseSiteKey(text: string): SiteKey | null {
  if (!text.startsWith(prefix)) return null;
  try {
    const fields = fieldsSchema.parse(
      JSON.parse(Buffer.from(text.slice(prefix.length), 'base64url').toString()),
    );
    return { ...makeSiteKey(fields), text };
  } catch {
    return null;
  }
}

export function keySecretOf({ text }: SiteKey) {
  return { apiVersion: 'v1', kind: 'Secret', metadata: keySecretName, stringData: { siteKey: text } };
}
