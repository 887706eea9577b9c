import { Resolver } from 'node:dns/promises';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { networkSchema } from '../../../config/machine/network-schema.ts';
import { FakeShop, wifiWith } from '../testing/fake-shop.ts';
import { catchNames } from './catch-names.ts';
import { readForm } from './read-form.ts';
import { SetUpPage } from './set-up-page.ts';

const password = 'k7mq-2xfd-9tbw';
const change = { link: 'wifi', ssid: 'shop', wifiPassword: 'new password' };

async function openPage(t: Test) {
  const shop = new FakeShop(t.testdir());
  const page = new SetUpPage({
    ...shop.context,
    changes: shop.boot(),
    name: 'oslo-1',
    ssid: 'setup-1',
    password,
  });
  const server = await page.listen(0, '127.0.0.1');
  t.teardown(() => server[Symbol.asyncDispose]());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const send = async (form: Record<string, string>) =>
    (await fetch(url, { method: 'POST', body: new URLSearchParams(form) })).text();
  const logIn = async () => /name="token" value="(\w+)"/.exec(await send({ password }))?.[1] ?? '';
  return { shop, page, url, send, logIn };
}

t.test('the page shows and changes nothing without the password', async (t) => {
  const { page, url, send } = await openPage(t);
  t.notMatch(await (await fetch(url)).text(), /shop|token/);
  for (const proof of [{}, { token: '' }, { token: 'f'.repeat(32) }, { password: '' }, { token: password }])
    t.notMatch(await send({ ...change, ...proof }), /shop|token/);
  await t.rejects(send({ password: 'x'.repeat(5_000) }));
  t.equal(page.takeChange(), null);
  t.equal(page.visitedAt(), -Infinity, 'a stranger does not keep the page from its pauses');
});

t.test('after five wrong passwords, the page checks one every 30 seconds', async (t) => {
  const { shop, send, logIn } = await openPage(t);
  for (const guess of 'abcde') t.match(await send({ password: guess }), /password is wrong/);
  t.match(await send({ password }), /too many/);
  shop.seconds += 30;
  t.match(await send({ password: 'f' }), /password is wrong/);
  t.match(await send({ password: 'g' }), /too many/);
  shop.seconds += 30;
  t.not(await logIn(), '');
});

t.test('the page takes a valid change, keeps text as text, and shows no saved password', async (t) => {
  const { page, send, logIn } = await openPage(t);
  t.notMatch(await send({ password }), 'old password');
  const token = await logIn();
  const refusal = await send({ token, ...change, ssid: '"><b>', wifiPassword: 'short' });
  t.match(refusal, /8 to 63 characters.*value="&#34;&#62;&#60;b&#62;"/s);
  t.match(await send({ token, ...change, wifiPassword: 'two\nlines\n}\n' }), /8 to 63/);
  t.equal(page.takeChange(), null);
  t.match(await send({ token, ...change, hostname: 'other' }), /is trying/);
  t.strictSame([page.takeChange(), page.takeChange()], [{ wifi: wifiWith('new password') }, null]);
});

t.test('every name and path leads a phone to the page', async (t) => {
  const { url } = await openPage(t);
  const answer = await fetch(`${url}generate_204`, { redirect: 'manual' });
  t.equal(answer.headers.get('location'), 'http://127.0.0.1/');
  await using names = await catchNames(0, '127.0.0.1');
  names.send('no question', names.address().port, '127.0.0.1');
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${names.address().port}`]);
  t.strictSame(await resolver.resolve4('captive.example.net'), ['192.168.77.1']);
});

t.test('readForm changes the link in use, and explains wrong addresses', async (t) => {
  const fixed = { addressing: 'fixed', address: '192.0.2.11', mask: '255.255.255.0', gateway: '192.0.2.1' };
  const read = (form: Record<string, string>, network = {}) =>
    readForm(new URLSearchParams(form), networkSchema.parse(network), 'NO');
  const addressing = { dhcp: false, addresses: ['192.0.2.11/24'], gateway: '192.0.2.1' };
  t.strictSame(read(fixed), {
    fields: { interfaces: [{ name: 'eth0', ...addressing }], dns: ['192.0.2.1'] },
  });
  t.has(
    read({ ...fixed, ...change, mask: '/24' }, { wifi: { networks: [{ ssid: 'shop' }, { ssid: 'other' }] } }),
    {
      fields: {
        wifi: { country: 'NO', networks: [{ ssid: 'shop', password: 'new password' }, { ssid: 'other' }] },
        interfaces: [{ name: 'wlan0', ...addressing }],
      },
    },
  );
  const mac = '02:00:5e:00:53:01';
  t.strictSame(read({ addressing: 'automatic' }, { interfaces: [{ mac, mtu: 1400, ...addressing }] }), {
    fields: { interfaces: [{ mac, mtu: 1400, dhcp: true }] },
  });
  t.has(read(fixed, { bonds: [{ name: 'bond0', links: ['eth0'] }] }), { fields: { bonds: [addressing] } });
  for (const [form, fault] of [
    [{ addressing: 'same' }, /Nothing would change/],
    [{ ...fixed, address: '192.0.2' }, /machine’s address/],
    [{ ...fixed, mask: '255.0.255.0' }, /subnet mask/],
    [{ ...fixed, gateway: '' }, /router’s address/],
    [{ ...fixed, dns: 'router' }, /name servers/],
    [{ ...fixed, address: '192.0.2.255' }, /192.0.2.255 is the network's broadcast address/],
  ] as const)
    t.match(read(form), { fault });
});
