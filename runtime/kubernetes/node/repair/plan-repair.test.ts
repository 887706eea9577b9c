import t from 'tap';
import { type EngineFailure, planRepair } from './plan-repair.ts';

const plan = (kind: EngineFailure['kind'], restarts: number, more: Partial<EngineFailure> = {}) =>
  planRepair({
    kind,
    restarts,
    failingMilliseconds: 0,
    hasRunningContainers: false,
    isDiskFull: false,
    isDiscarded: false,
    ...more,
  });

t.test('planRepair restarts before it discards, and discards only once', async (t) => {
  t.same([plan('faulty', 0), plan('faulty', 1), plan('lost', 0)], ['restart', 'discard', 'discard']);
  t.equal(plan('absent', 5), 'discard');
  t.equal(plan('absent', 0, { failingMilliseconds: 1e9 }), 'wait', 'a stopped engine is not damaged');
  t.equal(plan('faulty', 9, { isDiscarded: true }), 'tolerate');
});

t.test('planRepair spares running containers while the cause may pass', async (t) => {
  const late = { hasRunningContainers: true, failingMilliseconds: 60_000 };
  t.equal(plan('absent', 20, { ...late, failingMilliseconds: 50_000 }), 'wait');
  t.equal(plan('absent', 20, { ...late, isDiskFull: true }), 'wait');
  t.same([plan('faulty', 1, late), plan('faulty', 2, late)], ['restart', 'discard']);
});
