import t from 'tap';
import { steppedClock } from '../../datastore/testing/stepped-clock.ts';
import { growWhileBusy } from './heap-growth.ts';

t.test('the heaps grow faster from the second collection in a minute, until a minute has none', async (t) => {
  const clock = steppedClock();
  let growth = 0;
  const onCollected = growWhileBusy(clock.after, (percent) => {
    growth = percent;
  });
  const seen = [61, 59, 59, 61, 0].map((seconds) => {
    onCollected();
    const atOnce = growth;
    clock.advance(seconds * 1000);
    return [atOnce, growth];
  });
  t.same(seen, [
    [0, 0],
    [0, 0],
    [100, 100],
    [100, 0],
    [0, 0],
  ]);
});
