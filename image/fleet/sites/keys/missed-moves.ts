/**
 * Finds sites that a move has left in a former bucket, because they were added on another Git branch. Git
 * merges such changes without a conflict, so each site records its bucket after the first move. Pure.
 */
import type { BucketLocation } from '../../../../runtime/components/bucket/bucket.ts';
import type { Fleet, SiteEntry } from '../fleet-directory.ts';
import { keysOf } from './fleet-trust.ts';

/** Returns undefined for a site whose bucket the commands use. */
export function formerBucketOf(fleet: Fleet, { keys }: SiteEntry): BucketLocation | undefined {
  const { bucket, nextBucket, formerBuckets = [] } = fleet;
  const address = keys?.bucket ?? formerBuckets[0]?.address;
  if (address === bucket.address || address === nextBucket?.address) return undefined;
  return formerBuckets.findLast((one) => one.address === address);
}

export function explainMissedMove(fleet: Fleet, site: SiteEntry): string | null {
  const former = formerBucketOf(fleet, site);
  if (former === undefined) return null;
  const { address } = fleet.nextBucket ?? fleet.bucket;
  const when = fleet.nextBucket ? 'When the other sites have moved, run' : 'Run';
  return `The site has missed a move, and still uses ${former.address}. Keep that bucket. ${when}: trivet fleet rotate bucket SITE --to ${address}`;
}

export function rememberBuckets(fleet: Fleet, ...buckets: readonly BucketLocation[]): void {
  const all = [...(fleet.formerBuckets ?? []), ...buckets];
  fleet.formerBuckets = [...new Map(all.map((one) => [one.address, one])).values()];
}

/** Makes a finished move unfinished again, if one of these sites has missed it. */
export function resumeMove(fleet: Fleet, sites: readonly SiteEntry[], goal: BucketLocation): void {
  const from = sites.map((site) => formerBucketOf(fleet, site)).find(Boolean);
  if (from === undefined || fleet.nextBucket || goal.address !== fleet.bucket.address) return;
  for (const site of fleet.sites)
    if (formerBucketOf(fleet, site)) delete site.keys?.move;
    else Object.assign(keysOf(site), { move: 'moved', bucket: goal.address });
  Object.assign(fleet, { bucket: from, nextBucket: fleet.bucket });
}
