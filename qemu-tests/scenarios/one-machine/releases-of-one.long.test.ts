/** One machine with a local claim takes a good and a bad release. Its page is away during each restart. */
import t from 'tap';
import { takeReleases, timeout } from '../testing/shop-scenario.ts';

t.setTimeout(timeout);

t.test('one machine ends on the good release', { timeout }, async (t) => {
  const { requests, failures } = await takeReleases(t, 1);
  t.ok(failures < requests, `${failures} of ${requests} requests for the page have failed`);
});
