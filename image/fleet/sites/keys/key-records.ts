/** The parts of `fleet.json` that the commands for keys and people write. */
import * as z from 'zod';
import { locationSchema } from '../../../../runtime/components/bucket/bucket.ts';
import { readerSchema } from '../../../../runtime/components/fleet/format/keys.ts';
import { type Report, reportedBackupSchema } from '../../../../runtime/components/fleet/format/report.ts';
import {
  publicKeySchema,
  signedDocumentSchema,
} from '../../../../runtime/machine/updates/source/signed-document.ts';

/** The facts from a site's last report before its key was revoked. */
const replacedSchema = z.strictObject({
  machines: z.array(z.strictObject({ name: z.string(), isWitness: z.boolean() })),
  /** The name and version of its system image. */
  system: z.string().optional(),
  backup: reportedBackupSchema.nullable(),
});
export type ReplacedSite = z.infer<typeof replacedSchema>;

export function describeReplaced({ machines, backup, addons }: Report): ReplacedSite {
  const system = machines.find((one) => one.system)?.system;
  return {
    machines: machines.map(({ name, isWitness = false }) => ({ name, isWitness })),
    system: system ? `${system.name} ${system.version}` : undefined,
    backup: backup ?? (addons.some(({ name }) => name === 'backup') ? { completeAt: null } : null),
  };
}

export const siteKeysSchema = z.strictObject({
  /** The site's first signing key. */
  origin: publicKeySchema,
  /** The machines for which new secrets are encrypted. Missing until the first ones are pinned. */
  machines: z.array(z.strictObject({ name: z.string(), key: readerSchema, pinnedAt: z.string() })).optional(),
  /** Earlier keys that still count, until the site has confirmed the current one. */
  former: z.array(z.strictObject({ signingKey: publicKeySchema, readerKey: readerSchema })),
  handover: signedDocumentSchema.optional(),
  /** A rotation that `trivet fleet keys sync` has not finished, with the access key that it brings. */
  rotation: z
    .strictObject({
      credential: z.string().optional(),
      isRevoked: z.boolean().optional(),
      isReplaced: z.boolean().optional(),
      lastReport: replacedSchema.optional(),
    })
    .optional(),
  /** The site's way to `nextBucket`. */
  move: z.enum(['moving', 'moved']).optional(),
  /** The address of the site's bucket. Missing for the fleet's first bucket. */
  bucket: z.string().optional(),
  /** The digest of a configuration from before its signer's withdrawal, until it is signed again. */
  vouched: z.string().optional(),
});
export type SiteKeys = z.infer<typeof siteKeysSchema>;

export const fleetKeyFields = {
  /** The public half of `recovery.key`. A stored fleet may have none. */
  recoveryKey: publicKeySchema.optional(),
  /** One for each replacement of `fleet.key`. */
  roots: z.array(signedDocumentSchema).optional(),
  people: signedDocumentSchema.optional(),
  /** It replaces `bucket` when all sites have moved. */
  nextBucket: locationSchema.strict().optional(),
  /** The buckets from before each move, and abandoned goals. The fleet's first bucket comes first. */
  formerBuckets: z.array(locationSchema.strict()).optional(),
};
