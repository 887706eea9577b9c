import t, { type Test } from 'tap';
import type { NetworkFields } from '../../config/machine/site-network.ts';
import { offerPage } from './offer-page.ts';
import { FakeShop, wifiWith } from './testing/fake-shop.ts';

function openShop(t: Test) {
  const shop = new FakeShop(t.testdir());
  shop.routerPassword = 'new password';
  const changes = shop.boot();
  const visitor = { at: -Infinity, changes: [] as NetworkFields[] };
  const page = { takeChange: () => visitor.changes.shift() ?? null, visitedAt: () => visitor.at * 1_000 };
  const offer = () =>
    offerPage({
      ...shop.context,
      changes,
      page,
      ssid: 'setup-1',
      announce: () => {},
      followRequest: async () => {},
    });
  return { shop, changes, visitor, offer };
}

t.test('the page closes after 15 minutes, also while somebody keeps visiting it', async (t) => {
  const { shop, visitor, offer } = openShop(t);
  shop.onTime = () => {
    visitor.at = shop.seconds;
    if (shop.seconds < 900 && !shop.page?.ssid) t.fail(`the network pauses after ${shop.seconds} s`);
  };
  await offer();
  t.ok(shop.seconds >= 900 && shop.seconds < 930, `${shop.seconds} s`);
  t.equal(shop.page?.ssid, null);
});

t.test('the radio returns within two minutes to a network that comes back', async (t) => {
  for (let backAt = 1; backAt < 240; backAt += 7) {
    const { shop, offer } = openShop(t);
    shop.onTime = () => {
      if (shop.seconds >= backAt) shop.routerPassword = 'old password';
    };
    await offer();
    t.ok(shop.seconds - backAt < 120 && !shop.page?.ssid, `back at ${backAt} s, closed at ${shop.seconds} s`);
  }
});

t.test('a radio that connects the machines of a cluster is not taken', async (t) => {
  const { shop, offer } = openShop(t);
  shop.contact = () => new Set(['joined', 'radio', 'member']);
  const seen = new Set<unknown>();
  shop.onTime = () => void seen.add(shop.page?.ssid);
  await offer();
  t.strictSame(seen, new Set([null]));
});

t.test('the page returns after a wrong password, and closes after the right one', async (t) => {
  const { shop, visitor, offer } = openShop(t);
  visitor.changes.push({ wifi: wifiWith('wrong password') }, { wifi: wifiWith('new password') });
  await offer();
  t.match(shop.lines, [/tries/, /as before/, /tries/, /have passed/]);
  t.match(shop.savedText, 'new password');
  t.ok(shop.seconds < 120);
});

t.test('a request that went back is tried again while the page is open', async (t) => {
  const { shop, changes, offer } = openShop(t);
  await changes.request({ fields: { wifi: wifiWith('next password') }, passedOn: null, probes: [] });
  shop.routerPassword = 'next password';
  await offer();
  t.match(shop.savedText, 'next password');
  t.ok(shop.seconds < 600);
});
