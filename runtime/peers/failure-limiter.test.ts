import t from 'tap';
import { fc } from '../testing/fast-check.ts';
import { FailureLimiter, sourceOf } from './failure-limiter.ts';

t.test(
  'FailureLimiter slows down one source after a burst of failures, and forgives them over time',
  async (t) => {
    let now = 0;
    const limiter = new FailureLimiter(() => now);
    for (let i = 0; i < 30; i += 1) {
      t.notOk(limiter.isSlowed('192.0.2.1'));
      limiter.failed('192.0.2.1');
    }
    t.ok(limiter.isSlowed('192.0.2.1'));
    t.notOk(limiter.isSlowed('192.0.2.2'), 'another source is not slowed down');
    now = 500;
    t.notOk(limiter.isSlowed('192.0.2.1'), 'one more attempt is admitted when one failure is forgiven');
    limiter.failed('192.0.2.1');
    t.ok(limiter.isSlowed('192.0.2.1'));
  },
);

t.test(
  'after the burst, FailureLimiter admits one attempt for each failure that it has forgiven',
  async (t) => {
    let now = 0;
    const limiter = new FailureLimiter(() => now);
    let tries = 0;
    for (; now < 20_000; now += 7) {
      if (limiter.isSlowed('192.0.2.1')) continue;
      tries += 1;
      limiter.failed('192.0.2.1');
    }
    t.ok(tries >= 68 && tries <= 70, `${tries} attempts in 20 s: expected the burst of 30, and two a second`);
  },
);

t.test('FailureLimiter slows down all sources when very many sources fail', async (t) => {
  const limiter = new FailureLimiter(() => 0);
  for (let i = 0; i < 500; i += 1) limiter.failed(`192.0.2.${i}`);
  t.ok(limiter.isSlowed('198.51.100.1'));
});

t.test('sourceOf treats all addresses of one IPv6 network as one source', async (t) => {
  t.equal(sourceOf('::ffff:192.0.2.1'), '192.0.2.1');
  t.equal(sourceOf('2001:db8::1'), sourceOf('2001:db8:0:0:ffff::2'));
  t.not(sourceOf('2001:db8:0:1::1'), sourceOf('2001:db8::1'));
  t.equal(sourceOf('fe80::1%eth0'), sourceOf('fe80::2%eth1'));
  await fc.assert(
    fc.property(
      fc.ipV6(),
      (address) => /^([0-9a-f]*:){4}/i.test(sourceOf(address)) || !address.includes(':'),
    ),
  );
});
