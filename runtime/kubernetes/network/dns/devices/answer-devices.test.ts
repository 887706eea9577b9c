import { type Answer, decode, encode, type RecordType } from 'dns-packet';
import t from 'tap';
import { pause } from '../../../../base/clock.ts';
import { fakeClock } from '../../../../testing/fake-clock.ts';
import { codes, type Question, readQuestion } from '../message.ts';
import { withDevices } from '../run-dns.ts';
import { answerDevices } from './answer-devices.ts';
import { type HeardAddress, readAddresses } from './ask-links.ts';
import { DeviceAddresses } from './device-addresses.ts';

const fridge = { name: 'fridge.local', address: '192.0.2.9', ttlSeconds: 120 };
const found = { rcode: 'NOERROR', answers: [{ data: fridge.address, ttl: 5 }] };
const missing = encode({ type: 'response', flags: codes.missing });
const company = { type: 'A', name: fridge.name, data: '198.51.100.1' } as const;
const known = encode({ type: 'response', answers: [company] });

/** By default, the name servers know no name, and the fridge answers after 20 ms. */
function openSite({
  server = missing as Buffer | null,
  serverTime = 0,
  deviceTime = 20,
  search = 'lan',
} = {}) {
  const clock = fakeClock();
  const site = { asked: [] as string[], openLinks: 0, hear: (_: readonly HeardAddress[]) => {} };
  const devices = new DeviceAddresses(clock, (onHeard) => {
    site.openLinks += 1;
    site.hear = onHeard;
    return {
      ask: (name) => {
        site.asked.push(name);
        if (name === fridge.name) clock.after(deviceTime, () => onHeard([fridge]));
      },
      close: () => void site.openLinks--,
    };
  });
  const answer = answerDevices(clock, devices, () => [search]);
  const askServers = () => pause(clock, serverTime, new AbortController().signal).then(() => server);
  const start = async (name: string, type: RecordType = 'A') => {
    const began = clock.now();
    const bytes = await answer(readQuestion(encode({ questions: [{ name, type }] })) as Question, askServers);
    return { ...(bytes && decode(bytes)), milliseconds: clock.now() - began };
  };
  const dig = async (name: string, milliseconds = 5_000) =>
    (await Promise.all([start(name), clock.advance(milliseconds)]))[0];
  return Object.assign(site, { clock, devices, start, dig });
}

t.test('one question finds a device for all clients and types, and is cached for 30 s', async (t) => {
  const site = openSite();
  const both = Promise.all([site.start('Fridge.local'), site.start('fridge.local', 'AAAA')]);
  await site.clock.advance(20);
  const [ipv4, ipv6] = await both;
  t.has(ipv4, { ...found, milliseconds: 20 });
  t.has(ipv6, { rcode: 'NOERROR', milliseconds: 20 });
  t.same(ipv6.answers, []);
  t.same([site.openLinks, site.clock.timers()], [0, 0]);
  t.has(await site.dig(fridge.name, 30_000), { ...found, milliseconds: 0 });
  t.same(site.asked, [fridge.name]);
  t.has(await site.dig(fridge.name), { ...found, milliseconds: 20 });
});

t.test('a name that the name servers know is theirs', async (t) => {
  const site = openSite({ server: known, serverTime: 900 });
  t.has(await site.dig(fridge.name), { answers: [company], milliseconds: 900 });
  t.same(site.asked, []);
  const slow = openSite({ server: known, serverTime: 1_200 });
  t.has(await slow.dig('corp.local'), { answers: [company], milliseconds: 1_200 });
});

t.test('devices are found without a name server, and with a silent one', async (t) => {
  t.has(await openSite({ server: null }).dig(fridge.name), { ...found, milliseconds: 20 });
  const silent = openSite({ server: null, serverTime: 4_800 });
  t.has(await silent.dig(fridge.name), { ...found, milliseconds: 1_020 });
  t.has(await silent.dig(fridge.name), { ...found, milliseconds: 0 });
});

t.test('a missing name is asked twice, gets the name servers’ answer, and is cached for 5 s', async (t) => {
  const site = openSite();
  t.has(await site.dig('oven.local', 6_000), { rcode: 'NXDOMAIN', milliseconds: 1_500 });
  t.has(await site.dig('oven.local', 500), { rcode: 'NXDOMAIN', milliseconds: 0 });
  t.same([site.asked.length, site.openLinks], [2, 0]);
  t.has(await site.dig('oven.local'), { milliseconds: 1_500 });
});

t.test('the search domain "local" delays other names only briefly', async (t) => {
  const site = openSite({ search: 'local', deviceTime: 400 });
  t.has(await site.dig(fridge.name), { rcode: 'NXDOMAIN', milliseconds: 250 });
  t.has(await site.dig(fridge.name), found, 'the late answer was kept');
});

t.test('lookups and the cache are bounded, and names that nobody wants are ignored', async (t) => {
  const site = openSite();
  const names = Array.from({ length: 600 }, (_, number) => `device-${number}.local`);
  for (const name of names) void site.devices.lookUp(name);
  t.same([site.asked.length, site.openLinks], [32, 1]);
  site.hear([fridge]);
  t.equal(site.devices.cached(fridge.name), null);
  for (const name of names) {
    void site.devices.lookUp(name);
    site.hear([{ ...fridge, name }]);
  }
  t.equal(names.filter((name) => site.devices.cached(name) !== null).length, 512);
});

t.test('withDevices only forwards longer names, service types and other classes', async (t) => {
  const clock = fakeClock();
  const { ask } = withDevices({ ask: async () => missing }, clock);
  const names = ['fridge.local.corp.local', 'db.corp.local', '_tcp.local', 'local', 'fridge.lan'];
  for (const question of [...names.map((name) => ({ name })), { name: fridge.name, class: 'CH' as const }])
    t.equal(await ask(encode({ questions: [{ type: 'A', ...question }] }), false), missing);
});

t.test('readAddresses takes only usable addresses from answers', async (t) => {
  const record = (data: string, ttl = 120): Answer => ({ type: 'A', name: 'Fridge.local', data, ttl });
  const refused = ['127.0.0.1', '0.0.0.0', '169.254.169.254', '224.0.0.251'].map((one) => record(one));
  const answers = [...refused, record('192.0.2.8', 0), record(fridge.address)];
  const packet = encode({ type: 'response', answers });
  t.same(readAddresses(packet), [fridge]);
  t.same(readAddresses(encode({ type: 'query', answers })), []);
  t.same(readAddresses(packet.subarray(0, -1)), []);
});
