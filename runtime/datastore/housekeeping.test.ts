import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { Housekeeping, type HousekeepingDependencies } from './housekeeping.ts';
import { Leases } from './leases.ts';
import type { StoredLease } from './state-machine/reading.ts';
import type { StateMachine } from './state-machine/state-machine.ts';
import { steppedClock } from './testing/stepped-clock.ts';

t.test('history is compacted although the leader changes every two minutes', async (t) => {
  const clock = steppedClock();
  const numbers = { revision: 1, compactedRevision: 0, sweptRevision: 0 };
  const view = { number: (name: 'revision') => numbers[name], size: () => ({ inUse: 0 }), alarms: () => [] };
  const leader = () => Math.floor(clock.now() / 120_000) % 3;
  const keptSeconds: number[] = [];
  for (const index of [0, 1, 2]) {
    const housekeeping = new Housekeeping({
      clock,
      id: String(index),
      leases: { check: () => Infinity } as Leases,
      limits: { spaceLimitBytes: 2 ** 31, keepRevisions: 1e6, historySeconds: 300 },
      isLeader: () => leader() === index,
      isDiskLow: () => false,
      machine: () => ({ view }) as unknown as StateMachine,
      sweep: () => false,
      execute: async (body) => {
        if (body.kind === 'compact' && leader() === index) numbers.compactedRevision = body.revision;
        else t.fail(`node ${index} has sent ${body.kind}`);
      },
      log: () => {},
    });
    t.teardown(() => housekeeping.close());
  }

  // The store gets one revision a second.
  for (; numbers.revision < 3_600; numbers.revision += 1) {
    for (let quarter = 0; quarter < 4; quarter += 1) clock.advance(250);
    await nextTurn();
    if (numbers.revision > 300) keptSeconds.push(numbers.revision - numbers.compactedRevision);
  }

  const [least, most] = [Math.min(...keptSeconds), Math.max(...keptSeconds)];
  t.ok(least >= 300 && most <= 600, `between ${least} and ${most} seconds are kept`);
});

t.test('a lease ends at most 200 ms late, whenever it was granted', async (t) => {
  const clock = steppedClock();
  const stored: StoredLease[] = [];
  const lateMilliseconds: number[] = [];
  const leases = new Leases({
    clock,
    leadingTerm: () => 1,
    changes: () => stored.length + lateMilliseconds.length * 1_000,
    stored: () => stored,
    revoke: async ({ granted, seconds }) => {
      lateMilliseconds.push(clock.now() - granted - seconds * 1_000);
      stored.pop();
    },
  });
  const housekeeping = new Housekeeping({
    clock,
    leases,
    isDiskLow: () => false,
    sweep: () => false,
  } as unknown as HousekeepingDependencies);
  t.teardown(() => housekeeping.close());
  for (let id = 1; id <= 20; id += 1) {
    stored.push({ id, seconds: 1 + (id % 3), granted: clock.now() });
    housekeeping.changed();
    for (let step = 0; step < 507; step += 1) clock.advance(10);
  }
  t.equal(lateMilliseconds.length, 20);
  t.ok(
    lateMilliseconds.every((late) => late >= 0 && late <= 200),
    lateMilliseconds.join(' '),
  );
});
