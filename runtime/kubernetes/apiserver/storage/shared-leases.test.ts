import t from 'tap';
import { sharedLeases } from './shared-leases.ts';

t.test('sharedLeases gives the same lease to 1,000 objects, and tries again after a failure', async (t) => {
  const granted: number[] = [];
  let fails = true;
  const grantLease = async (_: number, seconds: number) => {
    if (fails) throw new Error('no leader');
    granted.push(seconds);
    return { id: granted.length, seconds };
  };
  const next = sharedLeases({ grantLease }, 3600);
  await t.rejects(next(), /no leader/);
  fails = false;
  for (let count = 0; count < 1_000; count += 1) t.equal(await next(), 1);
  t.equal(await next(), 2);
  t.same(granted, [3660, 3660]);
});
