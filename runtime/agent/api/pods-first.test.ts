import t from 'tap';
import { pause } from '../../base/clock.ts';
import { fakeClock } from '../../testing/fake-clock.ts';
import { podsFirst } from './pods-first.ts';

interface Start {
  readonly isResuming?: boolean;
  readonly isNew?: boolean;
  readonly isOnTrial?: boolean;
  readonly hasPeers?: boolean;
  readonly node?: 'none' | 'failing';
  readonly podSeconds?: number;
  readonly loadSeconds?: number;
}

/** Returns the seconds after which the controllers of endpoints may start, the others, and the rest. */
async function delaysOf(start: Start): Promise<readonly number[]> {
  const { isResuming = false, isNew = false, isOnTrial = false, podSeconds = 3, loadSeconds = 1 } = start;
  const clock = fakeClock();
  const firstPods = pause(clock, podSeconds * 1_000, new AbortController().signal);
  const running = start.node === 'none' ? null : { isResuming, firstPods };
  const node = start.node === 'failing' ? new Promise<null>(() => {}) : Promise.resolve(running);
  const order = podsFirst({
    node,
    isNew,
    isAlone: Promise.resolve(!start.hasPeers),
    isOnTrial,
    loadMilliseconds: loadSeconds * 1_000,
    clock,
  });
  const delays = [order.endpointsMayStart, order.controllersMayStart, order.restMayStart].map((one) =>
    one.then(() => clock.now() / 1_000),
  );
  for (let seconds = 0; seconds <= 100; seconds += 1) await clock.advance(seconds === 0 ? 0 : 1_000);
  return await Promise.all(delays);
}

const cases: Readonly<Record<string, readonly [Start, readonly number[]]>> = {
  'after a boot, everything waits for the pods': [{ isResuming: true }, [3, 3, 3]],
  'with other members, the endpoints are corrected at once': [
    { isResuming: true, hasPeers: true },
    [0, 3, 3],
  ],
  'a new machine needs its controllers for the first pod': [{ isNew: true }, [0, 0, 3]],
  'nothing waits after a restart of the agent': [{}, [0, 0, 0]],
  'nothing waits without containers': [{ isNew: true, node: 'none' }, [0, 0, 0]],
  'nothing waits in a trial': [{ isResuming: true, isOnTrial: true }, [0, 0, 0]],
  'a pod that hangs delays the rest for a limited time': [
    { isResuming: true, podSeconds: 999 },
    [15, 15, 15],
  ],
  'the limit has a maximum on slow machines': [
    { isResuming: true, podSeconds: 999, loadSeconds: 30 },
    [60, 60, 60],
  ],
  'a node agent that cannot start delays the rest for a limited time': [{ node: 'failing' }, [15, 15, 15]],
};
for (const [name, [start, expected]] of Object.entries(cases))
  t.test(name, async (t) => t.strictSame(await delaysOf(start), expected));
