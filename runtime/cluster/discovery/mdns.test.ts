/**
 * Tests multicast DNS with real sockets on loopback. For IPv6, see
 * `runtime/tests/process-faults/moves.long.test.ts`.
 */
import { createSocket, type Socket } from 'node:dgram';
import { decode, encode, type Packet } from 'dns-packet';
import t, { type Test } from 'tap';
import type { NodeId } from '../../raft/types.ts';
import { fc } from '../../testing/fast-check.ts';
import { until } from '../../testing/until.ts';
import { encodeAnnouncement } from './announcement.ts';
import type { Hint } from './hints.ts';
import { chooseHosts, startMdns } from './mdns.ts';

const loopback = '127.0.0.1';
const group = '224.0.0.251';
const port = 5353;
const maxPacketsPerSender = 40;
/** Unique, because other agents may be tested on this machine at the same time. */
const clusterName = `mdns-test-${process.pid}`;

function id(number: number): NodeId {
  return number.toString(16).padStart(16, '0') as NodeId;
}

function startNode(t: Test, number: number, name = clusterName): Hint[] {
  const hints: Hint[] = [];
  const own = { id: id(number), clusterName: name, port: 7000 + number };
  const mdns = startMdns({ own, links: { only: loopback, listenAddress: '::' } }, (hint) => hints.push(hint));
  t.teardown(() => mdns.close());
  return hints;
}

async function openSocket(
  t: Test,
  localPort: number,
  address = loopback,
): Promise<(bytes: Uint8Array) => Promise<void>> {
  const socket: Socket = createSocket({ type: 'udp4', reuseAddr: true });
  t.teardown(() => socket.close());
  await new Promise<void>((resolve) => socket.bind(localPort, address, resolve));
  socket.setMulticastInterface(address);
  return (bytes) => new Promise((resolve) => socket.send(bytes, port, group, () => resolve()));
}

function lie(number: number): Uint8Array {
  return encodeAnnouncement({ id: id(number), clusterName, port: 1 }, { ipv4: [], ipv6: [] });
}

t.test('startMdns finds the nodes of its own cluster only', async (t) => {
  const first = startNode(t, 1);
  const stranger = startNode(t, 2, `${clusterName}-other`);
  const second = startNode(t, 3);
  await until('both nodes of the cluster have heard each other', () => first.length > 0 && second.length > 0);
  t.match(first[0], { id: id(3), endpoint: { host: loopback, port: 7003 }, origin: 'heard' });
  t.match(second[0], { id: id(1), endpoint: { port: 7001 } });
  t.ok([...first, ...second].every((hint) => hint.id !== id(2)));
  t.same(stranger, []);
});

t.test('startMdns answers queries, and sends a farewell when it closes', async (t) => {
  const heard: Packet[] = [];
  const listener = createSocket({ type: 'udp4', reuseAddr: true });
  t.teardown(() => listener.close());
  await new Promise<void>((resolve) => listener.bind(port, '0.0.0.0', resolve));
  listener.addMembership(group, loopback);
  listener.on('message', (bytes) => {
    try {
      heard.push(decode(bytes));
    } catch {
      // Ignore the packets of other tests, which may be invalid.
    }
  });
  const own = { id: id(0x77), clusterName, port: 7077 };
  const mdns = startMdns({ own, links: { only: loopback, listenAddress: '::' } }, () => {});
  const answersOf = (type: string, name: RegExp) =>
    heard
      .flatMap(({ answers = [], additionals = [] }) => [...answers, ...additionals])
      .filter((each) => each.type === type && name.test(each.name));
  const instance = `${own.id}._trivet._tcp.local`;
  await until('the node announces itself', () => answersOf('SRV', /^0{14}77/).length > 0);
  mdns.setEager(false);
  const ask = await openSocket(t, port);
  const before = answersOf('A', /^trivet-0{14}77/).length;
  await ask(encode({ type: 'query', questions: [{ name: instance, type: 'SRV' }] }));
  await ask(encode({ type: 'query', questions: [{ name: '_services._dns-sd._udp.local', type: 'PTR' }] }));
  await until(
    'the node answers a question about itself',
    () => answersOf('A', /^trivet-0{14}77/).length > before,
  );
  await until('the node lists its service', () => answersOf('PTR', /^_services\._dns-sd/).length > 0);
  mdns.close();
  await until('the node sends a farewell', () =>
    answersOf('SRV', /^0{14}77/).some((each) => 'ttl' in each && each.ttl === 0),
  );
});

t.test('chooseHosts returns the sender, or addresses from a packet that a reflector forwarded', async (t) => {
  const own = ['10.0.1.5', '169.254.7.7', 'fe80::5', '2001:db8::5', '2001:db8::6'];
  t.same(chooseHosts('10.0.1.5', own), ['10.0.1.5']);
  t.same(chooseHosts('fe80::5%eth0', own), ['fe80::5%eth0'], 'the zone of a link-local sender is kept');
  t.same(
    chooseHosts('10.0.2.1', own),
    ['10.0.1.5', '2001:db8::5'],
    'the addresses in the packet are used if a reflector has passed it on',
  );
  t.same(chooseHosts('10.0.2.1', ['169.254.7.7', 'fe80::5']), ['10.0.2.1']);
  t.same(chooseHosts('10.0.2.1', []), ['10.0.2.1']);
});

t.test('startMdns ignores packets that do not come from the port of multicast DNS', async (t) => {
  const hints = startNode(t, 1);
  const [wrong, right] = [await openSocket(t, 0), await openSocket(t, port)];
  await until('a packet from the right port is heard', () => {
    void wrong(lie(0xaa));
    void right(lie(0xbb));
    return hints.some((hint) => hint.id === id(0xbb));
  });
  t.notOk(hints.some((hint) => hint.id === id(0xaa)));
});

t.test('startMdns survives random bytes and a flood, and decodes only a part of the flood', async (t) => {
  const hints = startNode(t, 1);
  const send = await openSocket(t, port);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 3_000 }), async (bytes) => {
      await send(bytes);
    }),
    { numRuns: 1_000 },
  );
  t.same(hints, []);
  const startedAt = performance.now();
  for (let number = 1_000; number < 6_000; number += 1) await send(lie(number));
  const seconds = Math.ceil((performance.now() - startedAt) / 1_000) + 1;
  t.ok(hints.length <= maxPacketsPerSender * seconds, `${hints.length} of 5,000 taken in ${seconds} s`);
  const second = startNode(t, 2);
  await until(
    'both nodes hear each other after the flood',
    () => hints.some((hint) => hint.id === id(2)) && second.length > 0,
  );
});

t.test('startMdns hears other machines while one machine floods the link', async (t) => {
  const flood = await openSocket(t, port, '127.0.0.2');
  const first = startNode(t, 1);
  let flooding = true;
  const flooded = (async () => {
    for (let number = 1_000; flooding; number += 1) {
      await flood(lie(number));
      // Pause after every ten packets, because this thread also has to receive them. Without a pause, the
      // socket's buffer would overflow.
      if (number % 10 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
  })();
  // Start the second node in the middle of a second, when the flood has used up its limit for that second.
  await until(
    'the first node has accepted more announcements than its per-second limit for one sender',
    () => first.length > maxPacketsPerSender,
  );
  await new Promise((resolve) => setTimeout(resolve, 500));
  const second = startNode(t, 2);
  await until(
    'both nodes hear each other during the flood',
    () => first.some((hint) => hint.id === id(2)) && second.some((hint) => hint.id === id(1)),
  );
  flooding = false;
  await flooded;
});
