import t from 'tap';
import { isClockSet } from './clock-is-set.ts';

t.test('the agreed time counts as set only if it is that of a time server', async (t) => {
  const directory = t.testdir({ synchronized: '' });
  t.equal(isClockSet(Date.now(), `${directory}/synchronized`), true);
  t.equal(isClockSet(Date.now() - 86_400_000, `${directory}/synchronized`), false);
  t.equal(isClockSet(Date.now(), `${directory}/missing`), false);
});
