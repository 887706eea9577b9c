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
