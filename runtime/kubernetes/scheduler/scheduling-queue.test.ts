import t, { type Test } from 'tap';
import { fakeClock } from '../../testing/fake-clock.ts';
import type { ClusterChange } from './filters/filter.ts';
import { schedulingQueue } from './scheduling-queue.ts';

function open(t: Test) {
  const clock = fakeClock();
  const stopping = new AbortController();
  t.teardown(() => stopping.abort());
  return { clock, stopping, queue: schedulingQueue({ clock, signal: stopping.signal, onReady: () => {} }) };
}

const byRemoval: ReadonlySet<ClusterChange> = new Set(['podRemoved']);

t.test('schedulingQueue orders pods by priority, then by time', async (t) => {
  const { queue } = open(t);
  queue.add('low', -1);
  queue.add('a', 0);
  queue.add('gone', 5);
  queue.add('b', 0);
  queue.add('high', 10);
  queue.remove('gone');
  t.same([1, 2, 3, 4, 5].map(queue.take), ['high', 'a', 'b', 'low', null]);
});

t.test('schedulingQueue tries a pod again after a change that can help, with growing pauses', async (t) => {
  const { clock, queue } = open(t);
  queue.add('a', 0);
  for (const pauseMilliseconds of [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000]) {
    t.equal(queue.take(), 'a');
    queue.retry('a', byRemoval);
    queue.wake('podPlaced');
    await clock.advance(pauseMilliseconds - 1);
    queue.wake('podRemoved');
    t.equal(queue.take(), null, `pauses for ${pauseMilliseconds} ms`);
    await clock.advance(1);
  }
  t.equal(queue.take(), 'a');
  queue.retry('a', byRemoval);
  await clock.advance(20_000);
  t.equal(queue.take(), null, 'the pod waits until something changes');
  queue.wake('podRemoved');
  await clock.advance(0);
  t.equal(queue.take(), 'a', 'the pod is tried after the change, because its pause is over');
  queue.retry('a', byRemoval);
  await clock.advance(300_000);
  t.equal(queue.take(), 'a', 'the pod is tried after five minutes without a change');
  queue.retry('a', null);
  await clock.advance(10_000);
  t.equal(queue.take(), 'a', 'a pod that waits for no change is tried after its pause');
  queue.retry('a', null);
  queue.add('a', 0);
  t.equal(queue.take(), 'a', 'a change of the pod itself ends the pause');
  t.equal(clock.timers(), 0);
});

t.test('schedulingQueue stops its timers', async (t) => {
  const { clock, stopping, queue } = open(t);
  for (const key of ['a', 'b']) {
    queue.add(key, 0);
    queue.take();
    queue.retry(key, null);
  }
  queue.remove('a');
  t.equal(clock.timers(), 1);
  stopping.abort();
  queue.add('c', 0);
  queue.retry('c', null);
  t.equal(clock.timers(), 0);
});
