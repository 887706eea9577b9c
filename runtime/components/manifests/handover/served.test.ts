import t from 'tap';
import { timeOf } from '../../../base/clock.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { mayHaveServed } from './served.ts';

/** A pod whose program has crashed after this time. */
function crashed(seconds: number, hasProbe: boolean, readyUntil = 0): Pod {
  const terminated = { exitCode: 1, startedAt: timeOf(0), finishedAt: timeOf(seconds * 1_000) };
  return {
    spec: { containers: [{ name: 'main', ...(hasProbe && { readinessProbe: {} }) }] },
    status: {
      startTime: timeOf(0),
      conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: timeOf(readyUntil * 1_000) }],
      containerStatuses: [
        { name: 'main', image: '', imageID: '', ready: false, restartCount: 1, lastState: { terminated } },
      ],
    },
  };
}

const alone = { wasCalled: false, called: [] };
const calling = { wasCalled: false, called: ['10.42.0.9'] };

t.test('only a pod that no client can have heard from has never served', async (t) => {
  for (const [title, pod, contacts, expected] of [
    ['a crash at the start', crashed(2, false), alone, false],
    ['the same with a client', crashed(2, false), { ...alone, wasCalled: true }, true],
    ['a worker that has fetched a job', crashed(2, false), calling, true],
    ['unknown contacts without a probe', crashed(2, false), null, true],
    ['a long run without a probe', crashed(40, false), alone, true],
    ['a long conversion behind a probe', crashed(400, true), alone, false],
    ['a crash behind a probe, and a power cut', crashed(2, true), null, false],
    ['a worker whose probe is wrong', crashed(400, true), calling, true],
    ['a moment of readiness that nobody saw', crashed(5, true, 5), alone, true],
  ] as const)
    t.equal(mayHaveServed(pod, contacts, false, 0), expected, title);
});
