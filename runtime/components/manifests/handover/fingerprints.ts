/** Asks the nodes about claims, without letting a slow disk hold a release up. */
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import type { FingerprintOptions } from '../../release-snapshots.ts';
import type { TrialSite } from '../trial/trial-site.ts';

export interface SnapshotContext extends Pick<ControllerContext, 'clock' | 'signal'> {
  readonly site: Pick<TrialSite, 'snapshots'>;
}

const fingerprintSeconds = 30;

/** A claim that does not answer has null. */
export async function readFingerprints(
  context: SnapshotContext,
  claims: readonly string[],
  options?: FingerprintOptions,
): Promise<ReadonlyMap<string, string | null>> {
  const reads = claims.map(async (claim) => {
    const read = async (signal: AbortSignal) =>
      (await context.site.snapshots()).fingerprint(claim, signal, options);
    return [claim, await withinSeconds(context, fingerprintSeconds, read).catch(() => null)] as const;
  });
  const fingerprints = new Map(await Promise.all(reads));
  context.signal.throwIfAborted();
  return fingerprints;
}

/** Rejects at the limit, even if the work does not heed its signal. */
export async function withinSeconds<Result>(
  { clock, signal }: SnapshotContext,
  seconds: number,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const limit = new AbortController();
  const late = Promise.withResolvers<never>();
  const cancel = clock.after(seconds * 1_000, () => {
    late.reject(new Error(`The copy took more than ${seconds} seconds.`));
    limit.abort();
  });
  return await Promise.race([late.promise, work(AbortSignal.any([signal, limit.signal]))]).finally(cancel);
}
