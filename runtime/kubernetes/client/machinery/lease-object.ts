/**
 * The Lease object of an election. A datastore lease decides, and the object only shows who leads. It is read
 * once a minute, and written ever more rarely, because each write reaches the disk of every member.
 */

import { type Clock, microTimeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { hasReason } from '../answers.ts';
import type { ApiClient } from '../api-client.ts';
import { resources } from '../object-ref.ts';
import { decideLease, releasedLease } from './lease-decision.ts';

/** 'taken': another candidate holds the lease. 'failed': the holder is unknown. */
export type Outcome = 'held' | 'taken' | 'failed';

export interface LeaseObjectOptions {
  readonly client: ApiClient;
  readonly ref: { readonly namespace: string; readonly name: string };
  readonly identity: string;
  readonly clock: Clock;
}

const announceIntervalMilliseconds = 60_000;
/** An announcement is renewed after a third of its duration, which then doubles. */
const announced = { firstSeconds: 180, maxSeconds: 10_800 };
/** A write that has no answer after this time is repeated. */
const pendingMilliseconds = 15_000;

export function openLeaseObject({ client, ref, identity, clock }: LeaseObjectOptions) {
  let seen: { readonly version: string; readonly atMilliseconds: number } | null = null;
  let held: ApiObject | null = null;
  let announcedMilliseconds: number | null = null;
  let announcing: { readonly outcome: Promise<Outcome>; readonly sinceMilliseconds: number } | null = null;
  let written = { seconds: 0, atMilliseconds: 0 };
  const read = async (): Promise<ApiObject | null> => {
    const lease = await client.find({ ...resources.leases, ...ref });
    const version = lease?.metadata.resourceVersion ?? '';
    if (seen?.version !== version) seen = { version, atMilliseconds: clock.now() };
    return lease;
  };
  const write = async (leaseSeconds: number): Promise<Outcome> => {
    const lease = await read();
    const unchangedMilliseconds = clock.now() - (seen?.atMilliseconds ?? clock.now());
    const now = microTimeOf(clock.wallNow());
    const decision = decideLease(ref, lease, unchangedMilliseconds, { leaseSeconds, identity, now });
    if (decision.kind === 'wait') {
      held = null;
      return 'taken';
    }
    const { object } = decision;
    held = await (decision.kind === 'create' ? client.create : client.update)(resources.leases, object);
    return 'held';
  };
  const keepAnnounced = async (): Promise<Outcome> => {
    const isKept =
      announcedMilliseconds !== null &&
      (await read())?.metadata.resourceVersion === held?.metadata.resourceVersion;
    const atMilliseconds = clock.now();
    if (isKept && atMilliseconds - written.atMilliseconds < (written.seconds * 1000) / 3) return 'held';
    const seconds = isKept ? Math.min(written.seconds * 2, announced.maxSeconds) : announced.firstSeconds;
    const outcome = await write(seconds);
    written = { seconds, atMilliseconds };
    return outcome;
  };
  /** Calls share a pending write, because a second one would only conflict with it. */
  const announce = (): Promise<Outcome> => {
    const sinceMilliseconds = clock.now();
    if (announcing !== null && sinceMilliseconds - announcing.sinceMilliseconds < pendingMilliseconds)
      return announcing.outcome;
    const outcome: Promise<Outcome> = keepAnnounced()
      .then((result) => {
        if (announcing?.outcome === outcome)
          announcedMilliseconds = result === 'held' ? sinceMilliseconds : null;
        return result;
      })
      .catch((error: unknown) => (isRace(error) ? 'failed' : Promise.reject(error)))
      .finally(() => {
        if (announcing?.outcome === outcome) announcing = null;
      });
    announcing = { outcome, sinceMilliseconds };
    return outcome;
  };
  return {
    /**
     * Records in the object that this candidate leads. Returns 'taken' while a program that was elected
     * through this object alone still holds it. Rejects with `ApiError`.
     */
    announce: async (): Promise<Outcome> => {
      if (announcedMilliseconds === null) return announce();
      // A slow or failed write must not end the leadership. If it finds another holder, the next call says
      // so.
      if (clock.now() - announcedMilliseconds >= announceIntervalMilliseconds) announce().catch(() => {});
      return 'held';
    },
    release: async () => {
      announcing = null;
      const own = held;
      held = null;
      announcedMilliseconds = null;
      if (own === null) return;
      await client.update(resources.leases, releasedLease(own, microTimeOf(clock.wallNow())));
    },
  };
}

function isRace(error: unknown): boolean {
  return hasReason(error, 'AlreadyExists', 'Conflict', 'NotFound');
}
