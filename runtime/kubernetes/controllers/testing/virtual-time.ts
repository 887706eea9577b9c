/**
 * Runs the API server and the controllers in virtual time, on a store in memory. Time passes only while a
 * test waits, so a busy machine cannot let a lease expire. Tests that wait for sockets or threads need
 * `openCluster` and real time instead.
 */
import { setImmediate } from 'node:timers/promises';
import type { Test } from 'tap';
import { timeOf } from '../../../base/clock.ts';
import { openVirtualStore, VirtualCore } from '../../../datastore/testing/virtual-core.ts';
import { seededRandom } from '../../../raft/testing/seeded-random.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { realDependencies } from '../../apiserver/handlers/dependencies.ts';
import { openCluster } from './open-cluster.ts';

/** The clock of all virtual clusters in this process. */
export const clock = fakeClock();

const [firstStepMilliseconds, maxStepMilliseconds] = [5, 1_000];

/** Lets the test run between writes, even if two controllers undo each other's work without end. */
class YieldingCore extends VirtualCore {
  override async executeEncoded(body: Uint8Array) {
    const result = await super.executeEncoded(body);
    await setImmediate();
    return result;
  }
}

export async function openVirtualCluster(t: Test) {
  const every = (milliseconds: number, run: () => void): (() => void) => {
    const repeat = (): void => {
      cancel = clock.after(milliseconds, repeat);
      run();
    };
    let cancel = clock.after(milliseconds, repeat);
    t.teardown(() => cancel());
    return () => cancel();
  };
  const random = seededRandom(1);
  const core = new YieldingCore(null, { ...clock, every }, random);
  t.teardown(() => core.close());
  const dependencies = { ...realDependencies, now: () => timeOf(clock.wallNow()) };
  return { ...(await openCluster(t, { store: openVirtualStore(core, random), dependencies })), clock };
}

/** Like `until` of runtime/testing, but advances the clock between two checks. The limit is virtual too. */
export async function until<Result>(
  expected: string,
  condition: () => Result | Promise<Result>,
  limitSeconds = 60,
): Promise<Exclude<Result, null | undefined | false>> {
  const deadline = clock.now() + limitSeconds * 1000;
  for (let step = firstStepMilliseconds; ; step = Math.min(2 * step, maxStepMilliseconds)) {
    let cause: unknown;
    try {
      const result = await condition();
      if (result !== null && result !== undefined && result !== false)
        return result as Exclude<Result, null | undefined | false>;
    } catch (error) {
      cause = error;
    }
    if (clock.now() > deadline)
      throw new Error(`this did not happen within ${limitSeconds} virtual seconds: ${expected}`, { cause });
    await clock.advance(step);
  }
}
