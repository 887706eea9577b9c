/**
 * A handover gives a site a new seed, credential or bucket. The fleet key signs it. It has the latest of each
 * part, so a site may miss any number of handovers. Secrets are encrypted for machines, never for a site key.
 */
import * as z from 'zod';
import { locationSchema } from '../../bucket/bucket.ts';
import { sealedSecretSchema } from './envelope.ts';
import { readerSchema } from './keys.ts';

/** Each part has the number of the handover that brought it first. */
const secretSchema = sealedSecretSchema.extend({ number: z.int() });

export const handoverSchema = z.object({
  type: z.literal('fleet handover'),
  /** The site's first signing key. A site that is removed and added again has another one. */
  origin: z.string(),
  number: z.int(),
  seed: secretSchema.optional(),
  /** The number of the last handover that has revoked a key. Later backups get a new folder and password. */
  epoch: z.int().optional(),
  /** A site changes its credential and its bucket together. It keeps what is left out. */
  access: z
    .object({ number: z.int(), credential: secretSchema.optional(), bucket: locationSchema.optional() })
    .optional(),
});
export type Handover = z.infer<typeof handoverSchema>;

/** The keys in a report. Each number is the lowest among the machines that have answered. */
export const keyStateSchema = z.object({
  serial: z.int(),
  seed: z.int(),
  access: z.int(),
  machines: z.array(z.object({ name: z.string(), key: readerSchema })),
  /** Why the new credential or bucket is not in use. */
  problem: z.string().nullable(),
  /** The kinds of orders for which the bucket answers 403. */
  denied: z.array(z.string()),
});
export type KeyState = z.infer<typeof keyStateSchema>;
