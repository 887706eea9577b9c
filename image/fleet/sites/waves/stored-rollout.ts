/** Keeps the rollout of a revision in the bucket, so that any colleague or CI job can take its next step. */
import * as z from 'zod';
import type { Bucket } from '../../../../runtime/components/bucket/bucket.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { waveRolloutSchema } from '../../../../runtime/machine/updates/source/wave-rollout.ts';
import type { SiteEntry } from '../fleet-directory.ts';
import { type FleetAccess, readOrder, sealOrder } from '../order-files.ts';
import type { BucketLock } from '../publish/bucket-lock.ts';

const storedSchema = z.object({
  /** The revision with which it began. */
  revision: z.int(),
  rollout: waveRolloutSchema,
  /** Whether `--now` holds for its further waves. */
  isUrgent: z.boolean().optional(),
  /** The sites that it changes, each with the digest of its new settings and manifests. */
  digests: z.array(z.tuple([z.string(), z.string()])),
});
export type StoredRollout = z.infer<typeof storedSchema>;

const progressSchema = z.object({
  revision: z.int(),
  state: waveRolloutSchema.shape.state,
  /** Counted from 1. */
  wave: z.int(),
  waves: z.int(),
  /** The number of sites for which the change is published, and of all that will get it. */
  published: z.int(),
  sites: z.int(),
});
export type RevisionProgress = z.infer<typeof progressSchema> & { readonly text: string };

const progressPath = 'orders/_rollout.progress';

/** The state is sealed like the configuration of a site, under a name that no site can have. */
function asSite({ fleet, reader }: FleetAccess): SiteEntry {
  return { name: '_rollout', labels: {}, signingKey: fleet.fleetKey, readerKey: reader.publicKey };
}

/** Resolves with null if there is none, or if it cannot be trusted. */
export function readRollout(access: FleetAccess): Promise<StoredRollout | null> {
  return readOrder(access, 'configuration', asSite(access), storedSchema);
}

export async function writeRollout(
  access: FleetAccess,
  lock: Pick<BucketLock, 'put'>,
  stored: StoredRollout,
): Promise<void> {
  const site = asSite(access);
  await lock.put(pathOf('configuration', site.name), sealOrder(access, 'configuration', site, stored));
}

export function writeProgress(
  lock: BucketLock,
  { revision, rollout, digests }: StoredRollout,
  published: number,
) {
  const { state, wave, waves } = rollout;
  const progress = { revision, state, wave: wave + 1, waves: waves.length, published, sites: digests.length };
  return lock.put(progressPath, Buffer.from(JSON.stringify(progress)));
}

/** Ends the display of a rollout whose state is lost. */
export function clearProgress(lock: BucketLock): Promise<void> {
  return lock.put(progressPath, Buffer.from('{}'));
}

/**
 * For `trivet fleet status`, which has no key for the state. The numbers are unsigned, and decide nothing.
 * Resolves with null if no rollout is under way, or if the file cannot be read.
 */
export async function readRevisionProgress(bucket: Bucket): Promise<RevisionProgress | null> {
  const progress = await bucket
    .get(progressPath, 1024)
    .then((file) => progressSchema.parse(JSON.parse(String(file))))
    .catch(() => null);
  if (progress === null || progress.state === 'done') return null;
  const { revision, state, wave, waves, published, sites } = progress;
  const text = `The rollout of revision ${revision} is ${state} in wave ${wave} of ${waves}, and is published for ${published} of ${sites} sites.`;
  return { ...progress, text };
}
