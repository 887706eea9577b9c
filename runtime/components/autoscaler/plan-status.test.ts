import t from 'tap';
import { condition } from './autoscaler.ts';
import { planStatusWrite, withConditions } from './plan-status.ts';

const metrics = [
  { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } },
];
const statusOf = (averageUtilization: number, desiredReplicas = 1) => ({
  desiredReplicas,
  currentMetrics: [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization } } }],
});

function writesInOneDay(statusIn: (round: number) => ReturnType<typeof statusOf>): number {
  let [before, fullAtMilliseconds, writes] = [statusIn(0), 0, 0];
  for (let round = 1; round <= 5_760; round += 1) {
    const next = statusIn(round);
    const spent = planStatusWrite({
      metrics,
      before,
      next,
      fullAtMilliseconds,
      nowMilliseconds: round * 15_000,
    });
    if (spent !== null) [before, fullAtMilliseconds, writes] = [next, spent, writes + 1];
  }
  return writes;
}

t.test('planStatusWrite writes each change of replicas, but noise only rarely', async (t) => {
  t.equal(
    writesInOneDay(() => statusOf(20)),
    0,
  );
  t.equal(
    writesInOneDay((round) => statusOf(20 + (round % 2))),
    94,
  );
  t.equal(
    writesInOneDay((round) => statusOf(40 * (round % 2))),
    292,
  );
  t.equal(
    writesInOneDay((round) => statusOf(20, round)),
    5_760,
  );
});

t.test('withConditions changes the time only with the status', async (t) => {
  const first = withConditions(statusOf(1), [condition('AbleToScale', true, 'A', '')], 'then');
  const after = (holds: boolean) =>
    withConditions(first, [condition('AbleToScale', holds, 'B', '')], 'now').conditions;
  t.has(after(true), [{ reason: 'B', lastTransitionTime: 'then' }]);
  t.has(after(false), [{ lastTransitionTime: 'now' }]);
});
