import { existsSync, readFileSync } from 'node:fs';
import t from 'tap';
import { readSettings } from '../../config/machine/read-settings.ts';
import { settingsIn, withNetwork } from './plan-change.ts';
import { planWrites } from './save-settings.ts';
import { FakeShop, factorySettings, wifiWith } from './testing/fake-shop.ts';

const requestOf = (fields: Record<string, unknown>, passedOn: Record<string, unknown> | null = null) => ({
  fields,
  passedOn,
  probes: ['s3.example.net:443'],
});
const fixed = (gateway: string) => [{ name: 'wlan0', dhcp: false, addresses: ['192.0.2.11/24'], gateway }];

t.test('a change that keeps the contact is saved, with the rest of the file', async (t) => {
  const shop = new FakeShop(t.testdir());
  await shop.boot().request(requestOf({ interfaces: fixed('192.0.2.1') }));
  t.match(shop.savedText, /^# From the factory\.\nhostname: oslo-1\n.*old password.*192\.0\.2\.11/s);
  t.has(shop.boot().state, { waiting: null, accepted: { fields: { interfaces: [{ name: 'wlan0' }] } } });
});

t.test('a change that loses something goes back, and says what it lost', async (t) => {
  for (const [fields, reason] of [
    [{ wifi: wifiWith('wrong password') }, /could not join/],
    [{ wifi: { networks: [] } }, /router did not answer/],
    [{ interfaces: fixed('192.0.2.2') }, /router did not answer/],
    [{ dns: ['192.0.2.254'] }, /bucket.*could not be reached/],
    [{ dns: ['router'] }, /conflicts.*must be an IP address/],
  ] as const) {
    const shop = new FakeShop(t.testdir({}));
    const changes = shop.boot();
    await changes.request(requestOf(fields));
    t.match(changes.state.waiting?.failure, reason);
    t.strictSame(shop.network, settingsIn(factorySettings).network);
    t.equal(shop.savedText, factorySettings);
    t.notMatch(shop.lines.join(), /(wrong|old) password/);
  }
});

t.test('a change must keep the other machines', async (t) => {
  const shop = new FakeShop(t.testdir());
  shop.contact = ({ interfaces }) =>
    new Set(['contact', 'server', ...(interfaces[0] ? [] : (['member'] as const))]);
  const changes = shop.boot();
  await changes.request(requestOf({ interfaces: fixed('192.0.2.1') }));
  t.match(changes.state.waiting?.failure, /No other machine/);
});

t.test('a change waits while the bucket is unreachable anyway', async (t) => {
  const shop = new FakeShop(t.testdir());
  shop.contact = () => new Set(['joined', 'router', 'contact']);
  const changes = shop.boot();
  for (const _ of [1, 2, 3, 4]) await changes.request(requestOf({ dns: ['192.0.2.53'] }));
  t.strictSame([shop.lines, changes.state.waiting?.failure], [[], null]);
  shop.contact = null;
  t.ok(await changes.retry());
});

t.test('a wrong change does not pass because the router returns during its trial', async (t) => {
  const shop = new FakeShop(t.testdir());
  const changes = shop.boot();
  await changes.request(requestOf({ dns: ['192.0.2.254'] }));
  shop.routerPassword = 'the router is off';
  shop.onTime = () => {
    shop.routerPassword = 'old password';
  };
  t.notOk(await changes.retry());
  t.strictSame([shop.savedText, shop.network.dns], [factorySettings, []]);
  t.match(changes.state.waiting, { tries: 0, failure: /bucket/ });
});

t.test('an image without Wi-Fi refuses Wi-Fi networks', async (t) => {
  const shop = new FakeShop(t.testdir());
  shop.imageWifi = null;
  const changes = shop.boot();
  await changes.request(requestOf({ wifi: wifiWith('new password') }));
  t.match(changes.state.waiting?.failure, /no programs for Wi-Fi/);
});

t.test('a power cut undoes a trial, which is repeated at most three times', async (t) => {
  const shop = new FakeShop(t.testdir());
  const request = requestOf({ dns: ['192.0.2.53'] });
  shop.onTime = () => {
    throw new Error('power cut');
  };
  for (const _ of [1, 2, 3]) await t.rejects(shop.boot().request(request), /power cut/);
  t.equal(shop.savedText, factorySettings);
  await shop.boot().request(request);
  t.match(shop.boot().state.waiting?.failure, /lost its power/);
  await t.rejects(shop.boot().enter({ wifi: wifiWith('new password') }), /power cut/);
  t.has(shop.boot().state.pageFailure, { text: 'The machine lost its power or restarted during the trial.' });
  t.notOk(existsSync(shop.context.paths.toPassOn));
});

t.test('a password that came before its router passes when the router has it', async (t) => {
  const shop = new FakeShop(t.testdir());
  await shop.boot().request(requestOf({ wifi: wifiWith('new password') }));
  shop.routerPassword = 'new password';
  t.ok(await shop.boot().retry());
  t.match(shop.savedText, 'new password');
  await shop.boot().request({ ...requestOf({ wifi: wifiWith('next password') }), probes: [] });
  shop.routerPassword = 'next password';
  t.ok(await shop.boot().retry(), 'also without the internet');
  t.has(shop.network, { wifi: wifiWith('next password') });
});

t.test('a password from the page is passed on, and outlasts other changes of head office', async (t) => {
  const shop = new FakeShop(t.testdir());
  const changes = shop.boot();
  await changes.request(requestOf({ wifi: wifiWith('old password') }));
  t.strictSame(shop.lines, [], 'equal settings need no trial');
  shop.routerPassword = 'new password';
  t.ok(await changes.enter({ wifi: wifiWith('new password') }));
  t.strictSame(JSON.parse(readFileSync(shop.context.paths.toPassOn, 'utf8')), wifiWith('new password'));
  await changes.request(requestOf({ wifi: wifiWith('old password'), dns: ['192.0.2.53'] }));
  t.has(settingsIn(shop.savedText).network, { wifi: wifiWith('new password'), dns: ['192.0.2.53'] });
});

t.test('only a machine that uses Wi-Fi takes the password of another machine', async (t) => {
  const shop = new FakeShop(t.testdir());
  shop.contact = () => new Set(['router', 'contact', 'server']);
  const changes = shop.boot();
  await changes.request(requestOf({}, wifiWith('new password')));
  t.match(shop.savedText, 'new password');
  await changes.request(requestOf({ wifi: { networks: [] } }));
  await changes.request(requestOf({}, wifiWith('next password')));
  t.notMatch(shop.savedText, 'password');
});

t.test('withNetwork keeps values as text, in any form of the file', async (t) => {
  const wifi = { country: 'NO', networks: [{ ssid: 'yes\n#: "', password: '00123456' }] };
  for (const text of [
    '',
    '# only this\n\n\n',
    'network:\n',
    '{ "network": { "later": 1 } }',
    factorySettings,
  ])
    t.strictSame(settingsIn(withNetwork(text, { wifi })).network.wifi, wifi, JSON.stringify(text));
});

t.test('a power cut while machine.yaml is written leaves it invalid, and never half valid', async (t) => {
  const padded = (lines: number, name: string) =>
    `hostname: ${name}\n${'# a comment\n'.repeat(lines)}time: {}\n`;
  for (const [before, after] of [
    [padded(1, 'old'), padded(100, 'new')],
    [padded(100, 'old'), padded(1, 'new')],
    ['', padded(1, 'new')],
  ] as const) {
    let file = Buffer.from(before);
    const writes = planWrites(file.length, after);
    for (const write of writes) {
      const end = write.offset + write.bytes.length;
      file = Buffer.concat([file.subarray(0, write.offset), write.bytes, file.subarray(end)]);
      if (write !== writes.at(-1)) t.throws(() => readSettings(file.toString(), '', 'ignored'));
    }
    t.equal(file.toString().trimEnd(), after.trimEnd());
    t.ok(writes[0]!.bytes.length <= 512 && writes.at(-1)!.bytes.length <= 512);
  }
});
