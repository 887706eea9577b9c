/** Measures how long a cluster accepts no write after it has lost its leader. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiConnection, type ApiTarget } from './api-client.ts';
import type { ComparedCluster } from './compared-cluster.ts';
import { createRequest } from './loads.ts';

const everyMilliseconds = 100;
const limitMilliseconds = 60_000;
const recoveryMilliseconds = 15_000;

/**
 * Freezes the leader's processes. Like a machine without power, they then do not close their connections.
 * But their kernel still acknowledges packets, which delays a program that relies on TCP's time limits.
 * @returns milliseconds, at most a minute
 */
export async function measureFailover(cluster: ComparedCluster): Promise<number> {
  const [leader, follower] = [await cluster.targetWith('leader'), await cluster.targetWith('follower')];
  const pids = cluster.pids[cluster.targets.findIndex(({ port }) => port === leader.port)]!;
  const startedAt = performance.now();
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    await untilWritten(follower);
    return performance.now() - startedAt;
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
    await untilWritten(leader);
    await sleep(recoveryMilliseconds);
  }
}

/** Does not wait for answers, because a write to the lost leader may hang long after another one leads. */
async function untilWritten(target: ApiTarget): Promise<void> {
  const api = new ApiConnection(target);
  const limit = AbortSignal.timeout(limitMilliseconds);
  const written = Promise.withResolvers<boolean>();
  try {
    do {
      if (limit.aborted) return;
      const { method, path, body } = createRequest();
      api.ask(method, path, body).then(
        ({ code }) => code === 201 && written.resolve(true),
        () => {},
      );
    } while (!(await Promise.race([written.promise, sleep(everyMilliseconds, false)])));
  } finally {
    api.close();
  }
}
