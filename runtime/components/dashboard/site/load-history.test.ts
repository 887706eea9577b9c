import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { recentGraphs } from './graphs.ts';
import { LoadHistory } from './load-history.ts';

t.test('the graphs show the last hour of a machine, and no temperature without a sensor', async (t) => {
  const clock = fakeClock();
  const sizes = {
    cores: 4,
    memoryBytes: 10,
    usedMemoryBytes: 5,
    diskBytes: 10,
    usedDiskBytes: 1,
    celsius: null,
  };
  const read = () => ({ ...sizes, uptimeSeconds: clock.now() / 1000, cpuSeconds: clock.now() / 1000 });
  const history = new LoadHistory(read, { clock, signal: new AbortController().signal });
  t.equal(history.now().processor, null);
  await clock.advance(4_500_000);
  t.equal(history.now().processor, 0.25);
  const graphs = recentGraphs(new Map([['one', history.samples()]]), 90_000);
  t.same(
    graphs.map(({ title, series }) => [title, series[0]?.points.length, series[0]?.points.at(-1)]),
    [
      ['CPU', 239, [90_000, 0.25]],
      ['Memory', 240, [90_000, 0.5]],
      ['Disk', 240, [90_000, 0.1]],
    ],
  );
});

t.test('the latest values of all machines have one time, also just before a sample is due', async (t) => {
  const ofAges = (...ages: number[]) =>
    ages.map((ageSeconds) => ({ ageSeconds, processor: 0.5, memory: 0.5, disk: 0.5, celsius: null }));
  const histories = new Map([
    ['fresh', ofAges(30, 15, 0)],
    ['due', ofAges(45, 30, 15)],
    ['drifting', ofAges(45, 29, 14)],
    ['late', ofAges(47, 32, 17)],
  ]);
  const [graph] = recentGraphs(histories, 90_007);
  t.same(
    graph?.series.map(({ points }) => points.map(([time]) => time)),
    Array(4).fill([89_970, 89_985, 90_000]),
  );
});
