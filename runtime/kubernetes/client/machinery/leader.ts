/**
 * Elects one leader among several candidates, and replaces a failed leader within seconds. A leader that
 * cannot renew its lease steps down in two stages. After a few seconds, it pauses its writes. Later, but
 * before the lease expires, it stops completely. This lets a briefly overloaded leader stay in place, which
 * is cheaper than electing a new leader that must read all objects.
 */

import { type Clock, pause } from '../../../base/clock.ts';
import { within } from '../../../base/within.ts';
import type { ApiClient } from '../api-client.ts';
import type { ControllerContext } from '../controller-context.ts';
import { type Outcome, openLeaseObject } from './lease-object.ts';

/**
 * A datastore lease, which only one candidate holds at a time. The lease expires 30 seconds after the last
 * renewal, or when the cluster has lost the holder's machine. A renewal is not written to disk.
 */
export interface LeaseLock {
  /** Takes or renews the lease. Rejects if it cannot be determined who holds the lease. */
  readonly hold: () => Promise<'held' | 'taken'>;
  readonly release: () => Promise<void>;
  /** The factor by which the lease lasts longer on slow machines. The leader's times grow alike. */
  readonly scale?: number;
}

export interface LeaderOptions extends Pick<ControllerContext, 'clock' | 'random' | 'log' | 'signal'> {
  readonly client: ApiClient;
  readonly lease: { readonly namespace: string; readonly name: string };
  /** This candidate's datastore lease, which decides the election. The Lease object shows the result. */
  readonly lock: LeaseLock;
  /** Identifies this candidate. The identity must be unique: a restarted process needs a new one. */
  readonly identity: string;
  /** Does the leader's work until `term.signal` aborts. Resolves when all of it has stopped. */
  readonly lead: (term: Term) => Promise<void>;
}

/** The time in which a candidate leads. */
export interface Term {
  readonly signal: AbortSignal;
  /**
   * Call this before each write. Resolves as soon as the last renewal of the lease is recent enough, or when
   * `signal` aborts. Without this wait, a machine that was cut off could write after another candidate has
   * taken over.
   */
  readonly renewed: () => Promise<void>;
}

/**
 * If a leader has not renewed its lease for this long, it stops writing. A renewal that gets no answer within
 * this time is repeated. After a slow answer, the time is that answer's times `slowFactor`, but at most
 * `maxRenewMilliseconds`. Otherwise, an overloaded leader would never write again.
 */
const renewMilliseconds = 5_000;
const slowFactor = 3;
const maxRenewMilliseconds = 15_000;
/**
 * A leader stops its work after this time without a renewal. The lease itself is valid for longer, so there
 * are never two leaders.
 */
const stopMilliseconds = 20_000;
const retryMilliseconds = 1_000;
/** A leader renews its datastore lease at this interval. Each renewal is a message to all other voters. */
const lockMilliseconds = 2_000;
/**
 * When the process stops, it waits this long for the leader's work to end. Without a quorum, a write can hang
 * for much longer. Then the lease is not released, but expires.
 */
const lastWorkMilliseconds = 3_000;

/** Resolves after `signal` has aborted and the leader's work has stopped, or has taken too long to stop. */
export async function standForLeader(options: LeaderOptions): Promise<void> {
  const { clock, random, signal } = options;
  const leadership = leadershipOf(options);
  let hasEnded = true;
  while (!signal.aborted) {
    const askedMilliseconds = clock.now();
    if ((await leadership.hold()) === 'held')
      hasEnded = await leadWhileHeld(options, leadership, askedMilliseconds);
    await pause(clock, retryMilliseconds * leadership.scale * (1 + random() * 0.2), signal);
  }
  if (hasEnded) await leadership.release();
}

/**
 * Leads until the lease is lost or `signal` aborts. Returns false if the leader's work has not ended in time.
 * @param heldSinceMilliseconds when the lease was requested. The lease's lifetime may have started at that
 * moment, before the answer arrived
 */
async function leadWhileHeld(
  { clock, log, lead, signal, identity }: LeaderOptions,
  leadership: ReturnType<typeof leadershipOf>,
  heldSinceMilliseconds: number,
): Promise<boolean> {
  const stop = new AbortController();
  const end = (): void => stop.abort();
  let renewedMilliseconds = heldSinceMilliseconds;
  let renewal = Promise.withResolvers<void>();
  stop.signal.addEventListener('abort', () => renewal.resolve(), { once: true });
  const renewed = async (): Promise<void> => {
    if (!stop.signal.aborted && clock.now() - renewedMilliseconds >= leadership.patience())
      await renewal.promise;
  };
  signal.addEventListener('abort', end, { once: true });
  log.debug({ identity }, 'this node runs the controllers of the Kubernetes API');
  const leading = lead({ signal: stop.signal, renewed }).catch((error: unknown) => {
    log.error({ error: String(error) }, 'the controllers of the Kubernetes API stopped with an error');
    end();
  });
  // The timer also ends the leadership if a renewal hangs.
  const endIfNotRenewed = () =>
    clock.after(renewedMilliseconds + stopMilliseconds * leadership.scale - clock.now(), end);
  let callOff = endIfNotRenewed();
  while (!stop.signal.aborted) {
    const untilDueMilliseconds = renewedMilliseconds + lockMilliseconds * leadership.scale - clock.now();
    await pause(clock, Math.max(retryMilliseconds, untilDueMilliseconds), stop.signal);
    const askedMilliseconds = clock.now();
    if (stop.signal.aborted) break;
    const outcome = await leadership.hold();
    if (outcome === 'taken') end();
    if (outcome !== 'held') continue;
    renewedMilliseconds = askedMilliseconds;
    renewal.resolve();
    renewal = Promise.withResolvers();
    callOff();
    callOff = endIfNotRenewed();
  }
  callOff();
  signal.removeEventListener('abort', end);
  const hasEnded = await endsInTime(leading, clock, signal);
  if (hasEnded) await leadership.release();
  return hasEnded;
}

/**
 * Waits for the leader's work to end. The wait is unlimited until `signal` aborts. After that, a short time
 * limit applies.
 */
async function endsInTime(leading: Promise<void>, clock: Clock, signal: AbortSignal): Promise<boolean> {
  const ended = new AbortController();
  const late = async (): Promise<boolean> => {
    if (!signal.aborted) {
      const once = { once: true, signal: ended.signal };
      await new Promise((resolve) => signal.addEventListener('abort', resolve, once));
    }
    await pause(clock, lastWorkMilliseconds, ended.signal);
    return false;
  };
  return Promise.race([leading.then(() => true), late()]).finally(() => ended.abort());
}

function leadershipOf({ client, lease, lock, identity, clock, log, signal }: LeaderOptions) {
  const object = openLeaseObject({ client, ref: lease, identity, clock });
  const { scale = 1 } = lock;
  let answerMilliseconds = 0;
  const patience = (): number =>
    Math.min(
      Math.max(renewMilliseconds * scale, slowFactor * answerMilliseconds),
      maxRenewMilliseconds * scale,
    );
  const take = async (): Promise<Outcome> => {
    const askedMilliseconds = clock.now();
    const held = await lock.hold();
    const outcome = held === 'held' ? await object.announce() : held;
    if (outcome === 'held') answerMilliseconds = clock.now() - askedMilliseconds;
    return outcome;
  };
  /** Resolves with 'failed' if the answer takes too long, or if `signal` aborts first. */
  const inTime = (outcome: Promise<Outcome>): Promise<Outcome> =>
    new Promise((resolve) => {
      if (signal.aborted) return resolve('failed');
      const end = (result: Outcome): void => {
        callOff();
        signal.removeEventListener('abort', giveUp);
        resolve(result);
      };
      const giveUp = (): void => end('failed');
      const callOff = clock.after(patience(), giveUp);
      signal.addEventListener('abort', giveUp);
      void outcome.then(end);
    });
  return {
    /** Takes or renews the leadership. */
    hold: () => {
      const outcome = take().catch((error: unknown): Outcome => {
        log.debug({ error: String(error) }, 'could not get the lease of the controllers');
        return 'failed';
      });
      return inTime(outcome);
    },
    scale,
    /** The time for which a renewal allows writes, and for which its answer is awaited. */
    patience,
    /**
     * Gives up the leadership, so that another candidate can take over at once. Does nothing if this
     * candidate does not lead.
     */
    release: async () => {
      // If the release is not answered in time, the lease just expires later.
      await within(retryMilliseconds, Promise.allSettled([object.release(), lock.release()]), clock);
    },
  };
}
