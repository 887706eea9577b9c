/** Runs the helper's floating addresses on two machines that share a link. */
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { claimantOf, writeClaim } from '../../../runtime/components/load-balancer/floating/claim.ts';
import {
  type Order,
  openHelperSession,
} from '../../../runtime/components/load-balancer/floating/helper-session.ts';
import type { Group } from '../../../runtime/components/load-balancer/floating/timing.ts';
import { until } from '../../../runtime/testing/until.ts';
import { cannotChangeOwners, Namespaces } from './testing/namespaces.ts';
import { linkJobs } from './testing/programs.ts';

const programs = t.testdir({});
await linkJobs(programs);
const [ipv4, ipv6] = ['192.0.2.', '2001:db8::'];
/** Only the real root can link two namespaces. */
const asRoot = { skip: cannotChangeOwners };

async function startMachine(t: Test, name: string, address = `${ipv4}200`) {
  const base = mkdtempSync(path.join(tmpdir(), 'floating-'));
  const socket = path.join(base, 'socket');
  const machine = await Namespaces.create();
  const limited = ['setsid', 'setpriv', '--bounding-set=-all,+net_admin,+net_raw,+dac_override'];
  const helper = machine.start([...limited, `${programs}/helper`, '--directory', base, '--listen', socket]);
  const signal = (kind: NodeJS.Signals) => process.kill(-helper.pid!, kind);
  t.teardown(async () => {
    signal('SIGKILL');
    await once(helper, 'exit');
    await machine[Symbol.asyncDispose]();
    rmSync(base, { recursive: true });
  });
  await until('the helper listens', () => existsSync(socket));
  const has = async () => (await machine.ip('address show lo')).includes(address);
  const open = (group: Group = 'services', lifetimeSeconds = 600, permitSeconds = 600) => {
    const session = openHelperSession(socket, group, { lifetimeSeconds, permitSeconds });
    t.teardown(session.close);
    const order = async (action: Order['action'], revision = 0, cluster = 'site') => {
      const claim = writeClaim(claimantOf(cluster, name, address), revision, false);
      return (await session.exchange([{ address, link: 'eth0', action, claim }]))[address]!;
    };
    const take = (revision = 0) => order('probe', revision).then(() => order('take', revision));
    return { ...session, order, take };
  };
  return {
    machine,
    pid: helper.pid,
    signal,
    open,
    has,
    lost: () => until('it is gone', async () => !(await has())),
  };
}

async function startPair(t: Test, prefix: string) {
  const [a, b] = [await startMachine(t, 'a', `${prefix}200`), await startMachine(t, 'b', `${prefix}200`)];
  await a.machine.ip(`link add eth0 address 02:00:00:00:00:0a type veth peer name eth0 netns ${b.pid}`);
  for (const [index, { machine }] of [a, b].entries()) {
    await machine.ip(`address add ${prefix}${index + 1}/${prefix === ipv4 ? '24' : '64 nodad'} dev eth0`);
    await machine.ip('link set eth0 up');
  }
  for (const { machine } of [a, b])
    await until('the link is up', async () => (await machine.ip('link show eth0')).includes('state UP'));
  return [a, b] as const;
}

for (const [prefix, bits, option] of [
  [ipv4, 32, 'scope global'],
  [ipv6, 128, 'nodad'],
] as const) {
  const address = `${prefix}200`;

  t.test(`${address} is taken only after an unanswered probe`, asRoot, async (t) => {
    const [a, b] = await startPair(t, prefix);
    const { order, take, exchange } = b.open();
    t.strictSame([await order('take'), await order('keep')], [{ isHeld: false }, { isHeld: false }]);
    await a.machine.ip(`address add ${address} dev eth0 ${option}`);
    // The kernel takes an IPv6 address into use only after the command has ended.
    const localRoutes = () => a.machine.ip('route show table all type local');
    await until('the address is in use', async () => (await localRoutes()).includes(address));
    t.strictSame(await take(), { isHeld: false, mac: '02000000000a' });
    await a.machine.ip(`address delete ${address}/${bits} dev eth0`);
    await a.machine.ip(`neighbour add ${address} dev eth0 lladdr 02:00:00:00:00:99 nud stale`);
    t.strictSame(await take(), { isHeld: true });
    await until('clients learn the MAC', async () => !(await a.machine.ip('neighbour')).includes('00:00:99'));
    t.match(await b.machine.ip(`route get ${prefix}1`), `src ${prefix}2 `);
    await exchange([]);
    t.notOk(await b.has());
  });

  t.test(`${address} outlives its connection, and still yields to a greater claim`, asRoot, async (t) => {
    const [a, b] = await startPair(t, prefix);
    const [before, after, rival] = [a.open(), a.open(), b.open()];
    await before.take(5);
    before.close();
    t.has(await after.order('keep', 7), { isHeld: true });
    await rival.order('probe', 9, 'another cluster');
    await rival.order('probe', 6);
    // Like the agent, leave the holder's helper time to answer.
    await pause(500);
    t.has(await rival.order('take', 6), { isHeld: false });
    after.close();
    await until('it is announced', async () => (await rival.order('listen')).holder);
    t.ok(await a.has());
    await rival.order('probe', 8);
    await t.resolves(a.lost());
  });

  t.test(`${address} ends with the API’s connection, the permit, or the helper`, asRoot, async (t) => {
    const [a] = await startPair(t, prefix);
    const api = a.open('api');
    t.has(await api.take(), { isHeld: true });
    api.close();
    await a.lost();
    t.has(await a.open('services', 2, 2).take(), { isHeld: true });
    await a.lost();
    const paused = a.open('services', 2);
    t.has(await paused.take(), { isHeld: true });
    a.signal('SIGSTOP');
    await a.lost();
    a.signal('SIGCONT');
    t.has(await paused.order('keep'), { isHeld: false });
  });
}

t.test('the helper answers for a held IPv6 address, and defends it', asRoot, async (t) => {
  const [a, b] = await startPair(t, ipv6);
  t.has(await a.open().take(), { isHeld: true });
  await b.machine.run(['bash', '-c', `echo >/dev/udp/${ipv6}200/9`]);
  await until('the MAC is confirmed', async () =>
    /::200 .*:0a .*REACHABLE/.test(await b.machine.ip('neighbour')),
  );
  await b.machine.ip(`address add ${ipv6}200/64 dev eth0`);
  await until('the duplicate is refused', async () => /dadfailed/.test(await b.machine.ip('address')));
  t.match(await a.machine.ip('maddress show eth0'), /ff02::1:ff00:200/, 'switches pass the questions on');
});

t.test('floatAddresses refuses invalid requests', asRoot, async (t) => {
  const { open } = await startMachine(t, 'a');
  const { exchange, take } = open();
  const valid: Order = { address: `${ipv4}200`, link: 'eth0', action: 'probe', claim: '1'.repeat(36) };
  for (const wrong of [{ address: '::1' }, { claim: '1' }, { link: 'x'.repeat(200) }, { action: 'steal' }])
    await t.rejects(exchange([valid, { ...valid, ...wrong } as Order]), /line 2 /);
  await t.rejects(exchange(Array(1281).fill(valid)), /line 1281 /);
  await t.rejects(open('api', 0).take(), /lifetimeSeconds/);
  t.strictSame(await take(), { isHeld: false }, 'the interface is missing');
});
