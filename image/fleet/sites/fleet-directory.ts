/**
 * Reads a fleet's directory on an operator's computer. `fleet.json` says which key speaks for which site. It
 * has no secret, and never comes from the bucket.
 */

import { existsSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { readAwsProfile } from '../../../runtime/cli/aws-profile.ts';
import { operatorDirectory, operatorKeyFile } from '../../../runtime/cluster/operator/key-directories.ts';
import { Bucket, type BucketLocation, locationSchema } from '../../../runtime/components/bucket/bucket.ts';
import { labelPattern, labelRule } from '../../../runtime/components/fleet/declaration.ts';
import { type ReaderKey, readerSchema } from '../../../runtime/components/fleet/format/keys.ts';
import { dnsLabelSchema } from '../../../runtime/config/schema.ts';
import { publicKeySchema } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { readInput } from '../../builder/recipe/read-input.ts';
import { keyFiles, readerOf, readKey, readKeys } from './keys/key-files.ts';
import { fleetKeyFields, siteKeysSchema } from './keys/key-records.ts';
import { SplitBucket } from './keys/split-bucket.ts';

export const fleetFiles = { list: 'fleet.json', ...keyFiles } as const;
export const maxLabels = 32;

const label = z.string().regex(labelPattern, `must be ${labelRule}`);
const siteSchema = z.strictObject({
  name: dnsLabelSchema,
  labels: z
    .record(label, label)
    .refine((all) => Object.keys(all).length <= maxLabels, `must be at most ${maxLabels}`),
  /** Silence is expected: for good, or before the day `until`. */
  closed: z.strictObject({ until: z.iso.date().optional() }).optional(),
  /** From the table of sites. A dot in a name leads into a map. */
  values: z.record(z.string(), z.string()).optional(),
  /** Whether its batch had network settings. They can be secret, so only the table of sites has them. */
  hasOwnNetwork: z.literal(true).optional(),
  signingKey: publicKeySchema,
  readerKey: readerSchema,
  keys: siteKeysSchema.optional(),
  /** The last revision that `trivet fleet apply` has published for this site. */
  published: z.strictObject({ revision: z.int() }).optional(),
});
export type SiteEntry = z.infer<typeof siteSchema>;

const fleetSchema = z.strictObject({
  format: z.literal(1),
  bucket: locationSchema.strict(),
  /** The public half of `fleet.key`. */
  fleetKey: publicKeySchema,
  /** The keys for which sites encrypt their reports. With `people`, they come from that list. */
  readers: z.array(readerSchema).min(1).max(80),
  ...fleetKeyFields,
  sites: z.array(siteSchema),
});
export type Fleet = z.infer<typeof fleetSchema>;

/** @throws BuildError */
export async function readFleet(directory: string): Promise<Fleet> {
  const file = path.join(directory, fleetFiles.list);
  const from = '. Name the fleet’s directory with --fleet, or make one: trivet fleet create --help';
  const text = await readInput(file, { what: 'The list of sites', code: 'directory', from });
  const { data, error } = fleetSchema.safeParse(parseJson(text, file));
  if (error)
    throw new BuildError(
      'directory',
      `${file}: ${error.issues[0]?.path.join('.')}: ${error.issues[0]?.message}.`,
    );
  for (const [name, sites] of Map.groupBy(data.sites, (site) => site.name))
    if (sites.length > 1)
      throw new BuildError('directory', `${file} lists the site ${name} twice: remove one entry.`);
  // A site that another Git branch has added during an earlier move has not made the present one.
  for (const { keys } of data.sites)
    if (keys?.move === 'moved' && keys.bucket && keys.bucket !== data.nextBucket?.address) delete keys.move;
  return data;
}

function parseJson(text: string, file: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new BuildError('directory', `${file} is not JSON: ${(cause as Error).message}.`, { cause });
  }
}

/** Reads the keys in the directory, and without `reports.key` the operator's own one. @throws BuildError */
export async function readReportsKey(directory: string): Promise<ReaderKey> {
  const [shared, own] = [
    path.join(directory, fleetFiles.reportsKey),
    path.join(operatorDirectory(), operatorKeyFile),
  ];
  const keys = [...readKeys(directory), ...(!existsSync(shared) && existsSync(own) ? [readKey(own)] : [])];
  const [first, ...others] = keys.map(readerOf);
  if (first !== undefined) return { ...first, others };
  throw new BuildError('keys', `This command needs ${shared}, or a key of your own: trivet fleet keygen`);
}

/** While sites move, the result sends each request to the bucket of its site. */
export function openBucket(
  { bucket, nextBucket, sites = [] }: Pick<Fleet, 'bucket'> & Partial<Fleet>,
  environment = process.env,
): Bucket {
  const old = openLocation(bucket, environment);
  if (nextBucket === undefined) return old;
  const moves = new Map(sites.map(({ name, keys }) => [name, keys?.move]));
  return new SplitBucket(bucket, { old, next: openNextBucket(nextBucket, environment), moves });
}

/** Variables such as NEW_AWS_PROFILE replace the operator's usual credential. */
export function openNextBucket(bucket: BucketLocation, environment = process.env): Bucket {
  const names = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN', 'AWS_PROFILE'];
  const own = Object.fromEntries(names.map((name) => [name, environment[`NEW_${name}`]]));
  return openLocation(bucket, Object.values(own).some(Boolean) ? { ...environment, ...own } : environment);
}

/**
 * Uses the operator's credential. For a plain web server, the two variables are the user and the password.
 * Such a server never gets a profile's key, because it would learn the secret.
 */
function openLocation(bucket: BucketLocation, environment: NodeJS.ProcessEnv): Bucket {
  const [id, secret, token] = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'].map(
    (name) => environment[name]?.trim(),
  );
  if (id && secret && /^[ -~]+$/.test(id + token)) return new Bucket(bucket, { id, secret, token });
  if (!id && !secret && !bucket.address.startsWith('s3:')) return new Bucket(bucket, null);
  const profile = id || secret ? null : readAwsProfile(environment);
  if (profile !== null) return new Bucket(bucket, profile);
  throw new BuildError(
    'usage',
    `Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to your key for ${bucket.address}. For S3, AWS_PROFILE works too.`,
  );
}
