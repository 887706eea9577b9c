/**
 * Two measurements in the client's process: for how long writes fail when a leader goes away, and how soon
 * watchers see a write.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { toNumber } from '../../datastore/etcd/numbers.ts';
import { ascending, Caller, type Job, keyOf, type Measured, put, watch } from './load-jobs.ts';

const writeEveryMilliseconds = 10;
const attemptLimitMilliseconds = 3_000;
const steadySuccesses = 20;
const faultLimitMilliseconds = 30_000;

/**
 * Sends a write every 10 ms, without waiting for the answers. The writes go to all members except the leader,
 * in turn. Then the job's signal is sent to the leader's process. The writes continue until they succeed
 * steadily again. The result is the longest time without a successful write after the signal, because users
 * would notice that gap.
 */
export async function fault(job: Extract<Job, { kind: 'fault' }>): Promise<Measured> {
  const callers = job.endpoints.map((endpoint) => new Caller(endpoint, 1));
  const successes: number[] = [];
  let next = 0;
  let stopped = false;
  const write = (): void => {
    const caller = callers[next++ % callers.length]!;
    const request = { key: keyOf(next), value: Buffer.from(String(next)) };
    caller.call(put, request, attemptLimitMilliseconds).then(
      () => successes.push(performance.now()),
      () => {},
    );
  };
  const timer = setInterval(write, writeEveryMilliseconds);
  try {
    while (successes.length < steadySuccesses) await sleep(10);
    const startedAt = performance.now();
    process.kill(job.pid, job.signal);
    // A stopping process may still serve for a while, so the gap may begin only when the process ends.
    for (;;) {
      await sleep(20);
      const after = successes.filter((at) => at > startedAt);
      const gone = !isAlive(job.pid);
      const settled = after.length >= steadySuccesses && performance.now() - startedAt > 1_000;
      if (gone && settled && isSteady(after)) break;
      if (performance.now() - startedAt > faultLimitMilliseconds)
        throw new Error('writes did not succeed steadily again within 30 s');
    }
    stopped = true;
    const points = [startedAt, ...successes.filter((at) => at > startedAt)];
    const gaps = points.slice(1).map((at, index) => at - points[index]!);
    return {
      latencies: [],
      elapsedMilliseconds: performance.now() - startedAt,
      longestGap: Math.max(...gaps),
    };
  } finally {
    clearInterval(timer);
    if (stopped) await sleep(50);
    for (const caller of callers) caller.close();
  }
}

/** Whether at least 20 writes have succeeded in the last 600 ms. In that time, 60 writes are sent. */
function isSteady(successes: readonly number[]): boolean {
  const last = successes.slice(-steadySuccesses);
  return performance.now() - last[0]! < steadySuccesses * writeEveryMilliseconds * 3;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

const watchesPerStream = 100;

/** Measures the time from the start of each write until the last watcher has seen it. */
export async function watchFanOut(job: Extract<Job, { kind: 'watch' }>): Promise<Measured> {
  const callers: Caller[] = [];
  const key = Buffer.from('bench-watch');
  let seen = 0;
  let created = 0;
  let onAll: () => void = () => {};
  for (let first = 0; first < job.watchers; first += watchesPerStream) {
    // The watchers are distributed over all members, as real clients would be.
    const caller = new Caller(job.endpoints[callers.length % job.endpoints.length]!, 1);
    callers.push(caller);
    const stream = caller.stream(watch);
    stream.on('error', () => {});
    stream.on('data', (response) => {
      if (response.created) created += 1;
      seen += response.events.length;
      if (seen >= job.watchers) onAll();
    });
    const count = Math.min(watchesPerStream, job.watchers - first);
    for (let index = 0; index < count; index += 1) stream.write({ createRequest: { key } });
  }
  while (created < job.watchers) await sleep(10);
  const writer = new Caller(job.endpoints[0]!, 1);
  const latencies: number[] = [];
  const startedAt = performance.now();
  for (let index = 0; index < job.puts; index += 1) {
    const all = new Promise<void>((resolve) => {
      onAll = resolve;
    });
    seen = 0;
    const before = performance.now();
    const answer = await writer.call(put, { key, value: Buffer.from(String(index)) });
    if (toNumber(answer.header!.revision) === 0) throw new Error('the answer to a put has no revision');
    await all;
    latencies.push(performance.now() - before);
  }
  const elapsedMilliseconds = performance.now() - startedAt;
  for (const caller of [...callers, writer]) caller.close();
  return { latencies: latencies.sort(ascending), elapsedMilliseconds };
}
