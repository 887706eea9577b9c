import t from 'tap';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { PodSizes } from './pod-sizes.ts';

/** `early` and `late` wait for more CPU. Returns those that have it after one CPU has become free. */
function resized(order: readonly string[], late: { priority?: number; qosClass?: string; cpu?: string }) {
  const pods = new Map<string, Pod>();
  let now = 0;
  const sizes = new PodSizes({
    pods: () => [...pods.values()],
    allocatable: () => ({ cpu: '3' }),
    now: () => ++now,
  });
  const ask = (uid: string, { cpu = '2', priority = 0, qosClass = 'Burstable' }) => {
    const containers = [{ name: 'c', resources: { requests: { cpu } } }];
    pods.set(uid, { metadata: { uid }, spec: { priority, containers }, status: { qosClass } } as Pod);
    sizes.observe(pods.get(uid)!);
  };
  for (const uid of ['early', 'late', 'leaving']) ask(uid, { cpu: '1' });
  ask('early', {});
  ask('late', late);
  pods.delete('leaving');
  return order.filter((uid) => sizes.observe(pods.get(uid)!)?.postponed === null);
}

t.test('deferred resizes go by priority, quality of service, and time of waiting', async (t) => {
  for (const order of [
    ['early', 'late'],
    ['late', 'early'],
  ]) {
    t.strictSame(resized(order, {}), ['early']);
    t.strictSame(resized(order, { qosClass: 'Guaranteed' }), ['late']);
    t.strictSame(resized(order, { qosClass: 'Guaranteed', priority: -1 }), ['early']);
    t.strictSame(resized(order, { priority: 1 }), ['late']);
    t.strictSame(
      resized(order, { priority: 1, cpu: '3' }),
      ['early'],
      'a pod that does not fit blocks nobody',
    );
  }
});
