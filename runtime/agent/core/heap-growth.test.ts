import t from 'tap';
import { growWhileBusy } from './heap-growth.ts';

t.test('the heaps grow faster from the first busy period, until 30 periods in a row are calm', async (t) => {
  const changes: number[] = [];
  const onPeriod = growWhileBusy((percent) => changes.push(percent));
  const changesIn = (periods: number, isBusy: boolean): number[] => {
    for (let period = 0; period < periods; period += 1) onPeriod(isBusy);
    return changes.splice(0);
  };
  t.same(changesIn(100, false), []);
  t.same(changesIn(1, true), [100]);
  t.same(changesIn(29, false), []);
  t.same(changesIn(5, true), []);
  t.same(changesIn(30, false), [0]);
  t.same(changesIn(100, false), []);
  t.same(changesIn(1, true), [100]);
});
