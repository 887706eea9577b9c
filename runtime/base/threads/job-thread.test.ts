import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import t, { type Test } from 'tap';
import { JobThread } from './job-thread.ts';
import type { jobs } from './testing/thread.ts';

/** Creates a job thread, and records the workers that it starts. */
function open(t: Test, restMilliseconds: number | null) {
  const started: Worker[] = [];
  const start = (): Worker => {
    const worker = new Worker(new URL('./testing/thread.ts', import.meta.url));
    started.push(worker);
    return worker;
  };
  const thread = new JobThread<typeof jobs>({ title: 'the thread', start, restMilliseconds });
  t.teardown(() => thread.close());
  return { thread, started };
}

t.test('JobThread starts its worker for the first job, and runs one job after the other', async (t) => {
  const { thread, started } = open(t, null);
  t.equal(started.length, 0);
  const answers = await Promise.all([thread.run('wait', 100), thread.run('wait', 0), thread.run('wait', 10)]);
  t.same(
    answers.map(({ done }) => done),
    [1, 2, 3],
    'jobs finish in their order, even if a later job is shorter',
  );
  t.equal(started.length, 1);
});

t.test('JobThread rejects failed and unknown jobs, and runs the next job in the same worker', async (t) => {
  const { thread, started } = open(t, null);
  const [failed, next] = await Promise.allSettled([
    thread.run('fail', 'no such file'),
    thread.run('wait', 0),
  ]);
  t.match(failed, { status: 'rejected', reason: new Error('no such file') });
  t.match(next, { status: 'fulfilled', value: { done: 1 } });
  await t.rejects(thread.run('dance' as 'fail', ''), { message: 'This thread has no job "dance".' });
  t.equal(started.length, 1);
});

t.test('JobThread ends an idle worker, and starts another for the next job', async (t) => {
  const { thread, started } = open(t, 50);
  const first = await thread.run('wait', 0);
  const during = thread.run('wait', 200);
  await during;
  t.equal(started.length, 1, 'a job may take longer than the idle time');
  await once(started[0]!, 'exit');
  const second = await thread.run('wait', 0);
  t.equal(started.length, 2);
  t.not(second.threadId, first.threadId);
  t.equal(second.done, 1, 'the new worker starts without the state of the first worker');
});

t.test('JobThread rejects the jobs of a worker that has ended, and starts another', async (t) => {
  const { thread, started } = open(t, null);
  const asked = [thread.run('die'), thread.run('wait', 0)];
  for (const outcome of await Promise.allSettled(asked))
    t.match(outcome, { status: 'rejected', reason: new Error('the thread ended') });
  t.match(await thread.run('wait', 0), { done: 1 });
  t.equal(started.length, 2);
});

t.test('JobThread.close ends the worker, and rejects unfinished and later jobs', async (t) => {
  const { thread, started } = open(t, 10);
  const asked = thread.run('wait', 60_000);
  const ended = once(started[0]!, 'exit');
  await Promise.all([t.rejects(asked, { message: 'the thread ended' }), thread.close(), ended]);
  await t.rejects(thread.run('wait', 0), { message: 'the thread was ended' });
  t.equal(started.length, 1);
});
