/** One machine with a local claim takes a good and a bad release. Its page is away during each restart. */
import t from 'tap';
import { takeReleases } from '../testing/shop-scenario.ts';

const { requests, failures } = await takeReleases(t, 1);
t.ok(failures < requests, `${failures} of ${requests} requests for the page have failed`);
