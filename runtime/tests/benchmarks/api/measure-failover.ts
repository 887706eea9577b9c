/** Measures how long a cluster accepts no write after it has lost its leader. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiConnection } from './api-client.ts';
import type { ComparedCluster } from './compared-cluster.ts';
import { createRequest } from './loads.ts';

const everyMilliseconds = 50;
const limitMilliseconds = 60_000;

/**
 * Kills the leader's processes, so it is the last measurement of a cluster. Freezing them would be unfair to
 * a program that relies on TCP's time limits, because their kernel would still acknowledge packets.
 * @returns milliseconds, at most a minute
 */
export async function measureFailover(cluster: ComparedCluster): Promise<number> {
  const [leader, follower] = [await cluster.targetWith('leader'), await cluster.targetWith('follower')];
  const pids = cluster.pids[cluster.targets.findIndex(({ port }) => port === leader.port)]!;
  const api = new ApiConnection(follower);
  const startedAt = performance.now();
  for (const pid of pids) process.kill(pid, 'SIGKILL');
  try {
    await untilWritten(api);
    return performance.now() - startedAt;
  } finally {
    api.close();
  }
}

/** Does not wait for answers, because a write to the lost leader may hang long after another one leads. */
async function untilWritten(api: ApiConnection): Promise<void> {
  const limit = AbortSignal.timeout(limitMilliseconds);
  const written = Promise.withResolvers<boolean>();
  do {
    const { method, path, body } = createRequest();
    api.ask(method, path, body).then(
      ({ code }) => code === 201 && written.resolve(true),
      () => {},
    );
  } while (!(await Promise.race([written.promise, sleep(everyMilliseconds, limit.aborted)])));
}
