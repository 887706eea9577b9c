import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { planJobRemoval, removalDueIn } from './finished-jobs.ts';

const finishedMilliseconds = Date.parse('2026-01-01T00:00:00Z');

function job(seconds: number | null, type: string, status = 'True'): ApiObject {
  return {
    kind: 'Job',
    apiVersion: 'batch/v1',
    metadata: { name: 'j', namespace: 'd', uid: 'u', resourceVersion: '3' },
    spec: seconds === null ? {} : { ttlSecondsAfterFinished: seconds },
    status: { conditions: [{ type, status, lastTransitionTime: '2026-01-01T00:00:00Z' }] },
  };
}

t.test('planJobRemoval deletes a succeeded or failed job after its time to live', async (t) => {
  for (const type of ['Complete', 'Failed']) {
    t.equal(removalDueIn(job(10, type), finishedMilliseconds + 4000), 6000);
    t.same(planJobRemoval(job(10, type), finishedMilliseconds + 9999), []);
    t.has(planJobRemoval(job(10, type), finishedMilliseconds + 10_000), [
      { kind: 'remove', options: { uid: 'u', resourceVersion: '3', propagation: 'Foreground' } },
    ]);
  }
  t.match(planJobRemoval(job(0, 'Complete'), finishedMilliseconds), [{ kind: 'remove' }]);
});

t.test('planJobRemoval keeps a job that has not finished or has no time to live', async (t) => {
  const late = finishedMilliseconds + 1e9;
  t.same(planJobRemoval(job(10, 'Suspended'), late), []);
  t.same(planJobRemoval(job(10, 'Complete', 'False'), late), []);
  t.same(planJobRemoval(job(null, 'Complete'), late), []);
  t.same(planJobRemoval(null, late), []);
  t.equal(removalDueIn(job(null, 'Complete'), late), null);
});
