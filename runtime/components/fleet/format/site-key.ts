/** A site key is one secret word with all that a cluster needs to be a site of a fleet. */

import type { KeyObject } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { publicKeyOf, publicKeySchema } from '../../../machine/updates/source/signed-document.ts';
import { locationSchema } from '../../bucket/bucket.ts';
import { sitePattern } from '../declaration.ts';
import { handoverSchema } from './handover.ts';
import { deriveReaderKey, deriveSigningKey, type ReaderKey, readerSchema } from './keys.ts';
import { reportedBackupSchema } from './report.ts';
import { type Trust, trustSchema } from './trust.ts';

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
  trust: trustSchema.optional(),
  /** The site's first signing key, which names the site across rotations. */
  origin: publicKeySchema.optional(),
  /** It opens a request that was sent before the last rotation. */
  formerSeed: z.base64().nullable().default(null),
  /** The handovers from which the parts in use come. */
  seedNumber: z.int().default(0),
  credentialNumber: z.int().default(0),
  accessNumber: z.int().default(0),
  /** The highest `epoch` of a handover whose seed the site has. */
  epoch: z.int().optional(),
  /** Whether the site had backups in its settings when the key was made. It then never starts unasked. */
  hasBackups: z.boolean().optional(),
  /** In the key of a replacement: the backup that it waits for. With the password, it restores at once. */
  awaits: z.object({ backup: reportedBackupSchema.nullable(), password: z.string().optional() }).optional(),
  /** The latest handover. All machines get it, because perhaps only one of them can open it. */
  handover: handoverSchema.nullable().default(null),
});
type Fields = z.infer<typeof fieldsSchema>;

const unrotated = { formerSeed: null, seedNumber: 0, credentialNumber: 0, accessNumber: 0, handover: null };

export interface SiteKey extends Fields {
  readonly trust: Trust;
  readonly origin: string;
  readonly text: string;
  readonly signer: KeyObject;
  /** The public half of `signer`. */
  readonly signingKey: string;
  readonly reader: ReaderKey;
}

export function makeSiteKey(fields: Omit<Fields, keyof typeof unrotated> & Partial<Fields>): SiteKey {
  const seed = Buffer.from(fields.seed, 'base64');
  const signer = deriveSigningKey(seed);
  const text = prefix + Buffer.from(JSON.stringify(fields)).toString('base64url');
  const signingKey = publicKeyOf(signer);
  const { fleetKey, formerSeed, origin = signingKey } = fields;
  const trust = fields.trust ?? { generation: 0, fleetKey, recoveryKey: null, number: 0, list: null };
  const others = formerSeed ? [deriveReaderKey(Buffer.from(formerSeed, 'base64'))] : [];
  const reader = { ...deriveReaderKey(seed), others };
  return { ...unrotated, ...fields, origin, trust, text, signer, signingKey, reader };
}

/** Returns `key` itself if it has these values. */
export function changeSiteKey(key: SiteKey, changes: Partial<Fields>): SiteKey {
  const isSame = Object.entries(changes).every(([name, value]) =>
    isDeepStrictEqual(key[name as keyof Fields], value),
  );
  return isSame ? key : makeSiteKey(fieldsSchema.parse({ ...key, ...changes }));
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
