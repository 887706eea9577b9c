/**
 * Three machines with an ingress, a floating address and a replicated volume take a good and a bad release.
 */
import t from 'tap';
import { takeReleases, timeout } from './testing/shop-scenario.ts';

t.setTimeout(timeout);

t.test('three machines end on the good release', { timeout }, async (t) => {
  const { requests, failures } = await takeReleases(t, 3);
  t.equal(failures, 0, `none of ${requests} requests for the page has failed`);
});
