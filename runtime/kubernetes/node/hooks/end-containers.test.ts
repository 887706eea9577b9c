import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { type FakeClock, fakeClock } from '../../../testing/fake-clock.ts';
import type { Lifecycle } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError } from '../engine/cri-error.ts';
import { ContainerEnds } from './end-containers.ts';

/** An engine whose containers ignore SIGTERM. `stops` has the time and timeout of each `stopContainer`. */
function stubbornEngine(clock: FakeClock, failures = 0) {
  const stops: (readonly [seconds: number, timeout: number])[] = [];
  let left = failures;
  const stopContainer = async ({ timeout = 0 }: { timeout?: number }): Promise<void> => {
    stops.push([clock.now() / 1000, timeout]);
    if (left-- > 0) throw new CriError('unavailable', 'containerd starts');
    await new Promise<void>((resolve) => clock.after(timeout * 1000, resolve));
  };
  return { stops, engine: { stopContainer } as unknown as CriClient };
}

function openEnds(engine: CriClient, clock: FakeClock, drainSeconds = 0) {
  const ended: number[] = [];
  const ends = new ContainerEnds({
    engine,
    drains: {
      wait: () => new Promise((resolve) => clock.after(drainSeconds * 1000, resolve)),
      forget: () => {},
    },
    clock,
    log: createLog(() => {}, 'info'),
    tell: () => {},
    onChange: () => ended.push(clock.now() / 1000),
    signal: new AbortController().signal,
  });
  const end = (name: string, graceSeconds: number, lifecycle: Lifecycle = {}): void =>
    ends.end({
      pod: {
        metadata: { uid: 'u', deletionTimestamp: '2026-01-01T00:00:00Z' },
        spec: { containers: [], initContainers: [{ name: 'sidecar', restartPolicy: 'Always' }] },
      },
      containerId: name,
      name,
      container: { name, lifecycle },
      host: '',
      graceSeconds,
      isWholePod: true,
      message: '',
    });
  return { end, ends, ended };
}

const sleep = (seconds: number): Lifecycle => ({ preStop: { sleep: { seconds } } });

t.test(
  'a preStop hook counts towards the grace period, but the container still gets two seconds after the hook',
  async (t) => {
    for (const [hookSeconds, stops, endsAt] of [
      [4, [4, 6], 10],
      [9, [9, 2], 11],
      [60, [10, 2], 12],
    ] as const) {
      const clock = fakeClock();
      const { stops: seen, engine } = stubbornEngine(clock);
      const { end, ended } = openEnds(engine, clock);
      end('a', 10, sleep(hookSeconds));
      await clock.advance(100_000);
      t.same(seen[0], stops, `a hook of ${hookSeconds} s`);
      t.same(ended, [endsAt]);
      t.equal(clock.timers(), 0);
    }
  },
);

t.test('containers that end one after the other share the grace period of the pod', async (t) => {
  const clock = fakeClock();
  const { stops, engine } = stubbornEngine(clock);
  const { end } = openEnds(engine, clock);
  end('web', 10);
  await clock.advance(10_000);
  end('sidecar', 10);
  await clock.advance(10_000);
  t.same(stops.map(([at, timeout]) => `${at}: ${timeout}`).toSorted(), ['0: 10', '10: 0', '10: 2', '12: 0']);
});

t.test('a forced deletion ends the hook and shortens the grace period', async (t) => {
  const clock = fakeClock();
  const { engine } = stubbornEngine(clock);
  const { end, ends, ended } = openEnds(engine, clock);
  end('a', 600, sleep(500));
  end('b', 600);
  await clock.advance(5_000);
  ends.hurry('u');
  end('a', 600);
  await clock.advance(20_000);
  t.same(ended, [7, 9]);
});

t.test('if the engine does not answer, stopContainer is repeated', async (t) => {
  const clock = fakeClock();
  const { stops, engine } = stubbornEngine(clock, 2);
  const { end, ended } = openEnds(engine, clock);
  end('a', 10);
  await clock.advance(60_000);
  t.same(
    stops.slice(0, 3).map(([at]) => at),
    [0, 1, 2],
  );
  t.same(ended, [10]);
});

t.test('a container is stopped only after it gets no more connections', async (t) => {
  const clock = fakeClock();
  const { stops, engine } = stubbornEngine(clock);
  const { end } = openEnds(engine, clock, 3);
  end('a', 10, sleep(1));
  await clock.advance(60_000);
  t.same(stops[0], [3, 7]);
});

t.test('the hook of a sidecar runs at once, but its SIGTERM waits for the other containers', async (t) => {
  const clock = fakeClock();
  const stops: string[] = [];
  const stopContainer = async ({ containerId = '' }) => stops.push(`${containerId} ${clock.now() / 1000}`);
  const { end } = openEnds({ stopContainer } as unknown as CriClient, clock);
  end('web', 30, sleep(5));
  end('sidecar', 30, sleep(3));
  await clock.advance(100_000);
  t.same(stops, ['web 5', 'sidecar 5']);
});

t.test('a stop that had no effect is repeated after a pause, without the hook', async (t) => {
  const clock = fakeClock();
  const stops: number[] = [];
  const stopContainer = async () => stops.push(clock.now() / 1000);
  const { end } = openEnds({ stopContainer } as unknown as CriClient, clock);
  for (let step = 0; step < 20; step += 1) {
    end('web', 30, sleep(3));
    await clock.advance(250);
  }
  t.same(stops, [3, 4, 5]);
});
