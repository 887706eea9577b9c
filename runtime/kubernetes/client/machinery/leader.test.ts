import { once } from 'node:events';
import t, { type Test } from 'tap';
import { pause } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock, settle } from '../../../testing/fake-clock.ts';
import { fakeLocks } from '../../controllers/testing/fake-locks.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import type { ApiClient } from '../api-client.ts';
import { resources } from '../object-ref.ts';
import { type LeaseLock, standForLeader, type Term } from './leader.ts';

const lease = { namespace: 'kube-system', name: 'l' };

/** Pending requests of all candidates. */
const asked = new Set<Promise<unknown>>();

function noted<T>(answer: Promise<T>): Promise<T> {
  const end = answer.catch(() => {}).finally(() => asked.delete(end));
  asked.add(end);
  return answer;
}

/**
 * A candidate whose clock the test controls. After `setAnswering(false)`, its requests to the API
 * stay unanswered.
 */
function candidate(
  client: ApiClient,
  clock: ReturnType<typeof fakeClock>,
  identity: string,
  lock: LeaseLock,
) {
  let isMute = false;
  let leads = false;
  let writes = 0;
  const reached = async (): Promise<void> => {
    if (isMute) await new Promise(() => {});
  };
  const own: ApiClient = {
    ...client,
    find: (ref) => reached().then(() => noted(client.find(ref))),
    create: (of, object) => reached().then(() => noted(client.create(of, object))),
    update: (of, object, part) => {
      writes += 1;
      return reached().then(() => noted(client.update(of, object, part)));
    },
  };
  const stop = new AbortController();
  const lead = async ({ signal }: Term): Promise<void> => {
    leads = true;
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    leads = false;
  };
  const random = (): number => 0.5;
  const log = createLog(() => {});
  const done = standForLeader({
    client: own,
    lease,
    lock,
    identity,
    clock,
    random,
    log,
    lead,
    signal: stop.signal,
  });
  return {
    leads: () => leads,
    writes: () => writes,
    setAnswering: (answers: boolean) => {
      isMute = !answers;
    },
    stop: async () => {
      stop.abort();
      await done;
    },
  };
}

/** Advances the clock in small steps. Pending requests are answered between the steps. */
async function passTime(
  t: Test,
  clock: ReturnType<typeof fakeClock>,
  candidates: readonly { leads: () => boolean }[],
  seconds: number,
): Promise<void> {
  for (let step = 0; step < seconds * 4; step += 1) {
    await clock.advance(250);
    while (asked.size > 0) {
      await Promise.all(asked);
      await settle();
    }
    if (candidates.filter(({ leads }) => leads()).length > 1) t.fail('there are two leaders');
  }
}

t.test('standForLeader writes its Lease object ever more rarely', async (t) => {
  const { client } = await openCluster(t);
  const clock = fakeClock();
  const lockOf = fakeLocks(clock);
  const candidates = ['a', 'b', 'c'].map((identity) => {
    const lock = lockOf(identity);
    return candidate(client, clock, identity, lock);
  });
  const leader = () => candidates.find(({ leads }) => leads());
  await passTime(t, clock, candidates, 5);
  const first = leader();
  t.ok(first);
  const before = first?.writes() ?? 0;
  await passTime(t, clock, candidates, 300);
  t.equal(leader(), first, 'a leader that renews its lease stays leader');
  t.equal((first?.writes() ?? 0) - before, 2, 'after one minute, and after two more');
  await first?.stop();
  await passTime(t, clock, candidates, 4);
  t.ok(leader() && leader() !== first, 'a stopped leader is replaced within 4 s');
  await Promise.all(candidates.map(({ stop }) => stop()));
});

for (const [what, scale, answerMilliseconds] of [
  ['the write of its Lease object hangs', 1, 0],
  ['a machine that is set up as slow answers renewals late', 3, 8_000],
] as const)
  t.test(`standForLeader keeps its leader while ${what}`, async (t) => {
    const { client } = await openCluster(t);
    const clock = fakeClock();
    const hold = () =>
      new Promise<'held'>((resolve) => clock.after(answerMilliseconds, () => resolve('held')));
    const one = candidate(client, clock, 'a', { scale, hold, release: async () => {} });
    await passTime(t, clock, [one], 10);
    one.setAnswering(false);
    await passTime(t, clock, [one], 100);
    t.ok(one.leads());
    one.setAnswering(true);
    await one.stop();
  });

t.test('standForLeader replaces a leader that cannot renew its datastore lease', async (t) => {
  const { client } = await openCluster(t);
  const clock = fakeClock();
  const lockOf = fakeLocks(clock);
  let lost = '';
  const candidates = ['a', 'b'].map((identity) => {
    const { hold, release } = lockOf(identity);
    const lock: LeaseLock = { release, hold: () => (identity === lost ? new Promise(() => {}) : hold()) };
    return candidate(client, clock, identity, lock);
  });
  await passTime(t, clock, candidates, 5);
  const first = candidates.findIndex(({ leads }) => leads());
  lost = 'ab'.charAt(first);
  await passTime(t, clock, candidates, 18);
  t.ok(candidates[first]?.leads(), 'a leader that cannot renew its lease for a short time stays leader');
  await passTime(t, clock, candidates, 20);
  t.notOk(candidates[first]?.leads());
  t.ok(candidates[1 - first]?.leads(), 'the other candidate leads before the Lease object expires');
  await Promise.all(candidates.map(({ stop }) => stop()));
});

t.test('standForLeader waits for a leader that was elected through the Lease object alone', async (t) => {
  const { client } = await openCluster(t);
  const clock = fakeClock();
  const spec = { holderIdentity: 'other', leaseDurationSeconds: 8 };
  await client.create(resources.leases, {
    kind: 'Lease',
    apiVersion: 'coordination.k8s.io/v1',
    metadata: lease,
    spec,
  });
  const one = candidate(client, clock, 'a', fakeLocks(clock)('a'));
  await passTime(t, clock, [one], 7);
  t.notOk(one.leads());
  await passTime(t, clock, [one], 4);
  t.ok(one.leads());
  await one.stop();
});

t.test('standForLeader leads again after the server did not answer for a while', async (t) => {
  const { client } = await openCluster(t);
  const clock = fakeClock();
  let isAnswering = true;
  const { hold, release } = fakeLocks(clock)('a');
  const one = candidate(client, clock, 'a', {
    release,
    hold: () => (isAnswering ? hold() : new Promise(() => {})),
  });
  const passUntil = async (seconds: number, leads: boolean): Promise<void> => {
    for (let step = 0; step < seconds * 4 && one.leads() !== leads; step += 1) {
      await clock.advance(250);
      while (asked.size > 0) {
        await Promise.all(asked);
        await settle();
      }
    }
    t.equal(one.leads(), leads);
  };
  await passUntil(3, true);
  isAnswering = false;
  await passUntil(21, false);
  isAnswering = true;
  await passUntil(15, true);
  isAnswering = false;
  one.setAnswering(false);
  await clock.advance(10_000);
  await Promise.all([one.stop(), passTime(t, clock, [one], 3)]);
  t.notOk(one.leads(), 'a candidate can be stopped while the server does not answer');
});

t.test(
  'standForLeader keeps the lease if the leader still writes three seconds after it was stopped',
  async (t) => {
    const clock = fakeClock();
    const { client } = await openCluster(t);
    for (const isHanging of [false, true]) {
      let releases = 0;
      const stop = new AbortController();
      const release = async (): Promise<void> => {
        releases += 1;
      };
      const lock: LeaseLock = { hold: async () => 'held', release };
      let leads = false;
      const done = standForLeader({
        client,
        lease: { namespace: 'kube-system', name: String(isHanging) },
        lock,
        identity: 'a',
        clock,
        random: () => 0.5,
        log: createLog(() => {}),
        lead: ({ signal }) => {
          leads = true;
          return new Promise((resolve) => {
            if (!isHanging) signal.addEventListener('abort', () => resolve());
          });
        },
        signal: stop.signal,
      });
      while (!leads) await clock.advance(100);
      stop.abort();
      await clock.advance(3_000);
      while (!isHanging && releases === 0) await clock.advance(1);
      await done;
      t.equal(releases > 0, !isHanging);
    }
  },
);

t.test('writes of an ended term do not wait for a renewal', async (t) => {
  const clock = fakeClock();
  const { client } = await openCluster(t);
  const waiting: ((outcome: 'held') => void)[] = [];
  let isAnswering = true;
  const lock: LeaseLock = {
    hold: () => (isAnswering ? Promise.resolve('held') : new Promise((resolve) => waiting.push(resolve))),
    release: async () => {},
  };
  const terms: Term[] = [];
  const stop = new AbortController();
  const done = standForLeader({
    client,
    lease: { namespace: 'kube-system', name: 'late' },
    lock,
    identity: 'a',
    clock,
    random: () => 0.5,
    log: createLog(() => {}),
    lead: (term) => {
      terms.push(term);
      // The work of the term has not ended yet.
      return new Promise((resolve) => stop.signal.addEventListener('abort', () => resolve()));
    },
    signal: stop.signal,
  });
  while (terms.length === 0) await clock.advance(100);
  const [term] = terms as [Term];
  isAnswering = false;
  while (!term.signal.aborted) await clock.advance(100);
  // The last renewal is answered after the term has ended.
  for (const answer of waiting) answer('held');
  await clock.advance(10_000);
  await term.renewed();
  t.pass('the write continues, and is then refused');
  stop.abort();
  await clock.advance(5_000);
  await done;
});

t.test('a leader whose renewals take 8 seconds keeps its term, and writes', async (t) => {
  const clock = fakeClock();
  const { client } = await openCluster(t);
  const stop = new AbortController();
  let delayMilliseconds = 0;
  const lock: LeaseLock = {
    hold: () => pause(clock, delayMilliseconds, stop.signal).then(() => 'held'),
    release: async () => {},
  };
  const terms: Term[] = [];
  const lead = async (term: Term): Promise<void> => {
    terms.push(term);
    await once(term.signal, 'abort');
  };
  const options = { client, lease, lock, identity: 'a', clock, random: () => 0.5, log: createLog(() => {}) };
  const done = standForLeader({ ...options, lead, signal: stop.signal });
  while (terms.length === 0) await clock.advance(100);
  delayMilliseconds = 8_000;
  let writes = 0;
  for (let seconds = 0; seconds < 120; seconds += 1) {
    void terms
      .at(-1)
      ?.renewed()
      .then(() => writes++);
    await passTime(t, clock, [], 1);
  }
  // The first slow answer comes too late for its term.
  t.ok(terms.length <= 2, `${terms.length} terms`);
  t.notOk(terms.at(-1)?.signal.aborted);
  t.ok(writes > 110, `${writes} writes`);
  stop.abort();
  await clock.advance(5_000);
  await done;
});
