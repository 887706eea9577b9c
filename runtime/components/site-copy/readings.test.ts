import t from 'tap';
import { fakeClock } from '../../testing/fake-clock.ts';
import { Readings } from './readings.ts';

t.test('Readings shares a value, gives the previous one while a reading hangs, and forgets it', async (t) => {
  const clock = fakeClock();
  const readings = new Readings(clock, new AbortController().signal);
  const get = (read: (previous: unknown) => Promise<unknown>) =>
    readings.get('key', { freshSeconds: 1, waitSeconds: 2 }, read);
  t.same(await Promise.all([get(async () => 'first'), get(async () => 'second')]), ['first', 'first']);
  await clock.advance(1000);
  const late = get(() => new Promise(() => {}));
  await clock.advance(2000);
  t.same([await late, await get(async () => 'third')], ['first', 'first']);
  await clock.advance(60_000);
  t.same(await get(async (previous) => [previous]), [null]);
  await clock.advance(1000);
  t.equal(await get(() => Promise.reject(new Error('gone'))), null);
});
