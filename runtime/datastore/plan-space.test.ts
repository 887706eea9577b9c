import t from 'tap';
import { planSpace, type SpaceLimits, type SpaceObservation } from './plan-space.ts';

const limits: SpaceLimits = { spaceLimitBytes: 1_000, keepRevisions: 10_000, historySeconds: 300 };
const calm: SpaceObservation = {
  nowMilliseconds: 1_000_000,
  revision: 500,
  compactedRevision: 100,
  sweptRevision: 100,
  inUseBytes: 100,
  isDiskLow: false,
  isAlarmed: false,
  marks: [
    { atMilliseconds: 600_000, revision: 200 },
    { atMilliseconds: 690_000, revision: 300 },
    { atMilliseconds: 985_000, revision: 480 },
  ],
  compactedMilliseconds: 600_000,
};
const plan = (changes: Partial<SpaceObservation>, own: Partial<SpaceLimits> = {}) =>
  planSpace({ ...calm, ...changes }, { ...limits, ...own });

t.test('planSpace compacts history that is too old, once per history period', async (t) => {
  t.same(plan({}), { kind: 'compact', revision: 300 });
  t.equal(plan({ compactedMilliseconds: 800_000 }), null, 'history is compacted only once per period');
  t.equal(plan({ compactedRevision: 300 }), null, 'the history that is too old is compacted already');
});

t.test('planSpace compacts history with too many revisions, even if it is young', async (t) => {
  const young = { compactedMilliseconds: 999_000, revision: 12_000 };
  t.same(plan(young), { kind: 'compact', revision: 2_000 });
  t.equal(plan({ ...young, revision: 10_500 }), null, 'revisions are not compacted one by one');
});

t.test(
  'planSpace keeps seconds of history near the space limit, and no history above it or on a nearly full disk',
  async (t) => {
    t.same(plan({ inUseBytes: 850 }), { kind: 'compact', revision: 480 });
    t.same(plan({ inUseBytes: 1_001 }), { kind: 'compact', revision: 500 });
    t.same(plan({ isDiskLow: true }), { kind: 'compact', revision: 500 });
  },
);

t.test(
  'planSpace refuses writes only after all history has been removed, or far above the limit',
  async (t) => {
    const bare = { inUseBytes: 1_001, compactedRevision: 500, sweptRevision: 400 };
    t.equal(plan(bare), null, 'writes are accepted until the compacted history has been removed');
    t.same(plan({ ...bare, sweptRevision: 500 }), { kind: 'raiseAlarm' });
    t.same(plan({ ...bare, inUseBytes: 10, isDiskLow: true, sweptRevision: 500 }), { kind: 'raiseAlarm' });
    t.same(
      plan({ inUseBytes: 1_600 }),
      { kind: 'raiseAlarm' },
      'far above the limit, writes are refused at once',
    );
  },
);

t.test(
  'planSpace compacts all history during an alarm, and ends the alarm when there is space',
  async (t) => {
    const alarmed = { isAlarmed: true, inUseBytes: 950 };
    t.same(plan(alarmed), { kind: 'compact', revision: 500 });
    const compacted = { ...alarmed, compactedRevision: 500 };
    t.equal(plan(compacted), null);
    t.same(plan({ ...compacted, inUseBytes: 850 }), { kind: 'disarm' });
    t.equal(plan({ ...compacted, inUseBytes: 850, isDiskLow: true }), null);
  },
);
