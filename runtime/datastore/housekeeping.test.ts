import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { Housekeeping } from './housekeeping.ts';
import type { Leases } from './leases.ts';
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
      leases: { check: () => {} } as Leases,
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
