import { once } from 'node:events';
import { readdirSync, renameSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { listen, openTunnel } from '../testing/http.ts';
import { ingressOf, pemFor, secretOf } from '../testing/objects.ts';
import { openProxy } from '../testing/open-proxy.ts';
import { validateProgram } from './program.ts';
import { Haproxy } from './proxy.ts';

const shop = [ingressOf('shop')];

t.test('neither new endpoints nor a new agent reload HAProxy', async (t) => {
  const { serve, get, endpoints, control, host, b } = await openProxy(t);
  await serve(shop);
  const worker = await control.worker();
  endpoints['default/a'] = [{ ...b, source: '127.0.0.7' }];
  await serve(shop);
  t.has(await get('shop.test/'), { name: 'b', from: '127.0.0.7' });
  await serve(shop, new Haproxy(host));
  t.same(await control.worker(), worker);
  t.ok(await control.terminate());
  await until(
    'HAProxy has restarted',
    async () => ((await control.worker())?.pid || worker?.pid) !== worker?.pid,
  );
  t.has(await get('shop.test/'), { name: 'b' }, 'it has the last endpoints without an agent');
});

t.test('a reload and a stop wait for a master that does not listen yet', async (t) => {
  const { serve, get, control, host } = await openProxy(t);
  const socket = `${host.directory}/master.sock`;
  const hideMaster = async () => {
    await until('the master listens', async () => (await control.countWorkers()) > 0);
    renameSync(socket, `${socket}.hidden`);
    setTimeout(() => renameSync(`${socket}.hidden`, socket), 500);
  };
  await serve(shop);
  await hideMaster();
  await serve([ingressOf('shop', { paths: [['Prefix', '/', 'b']] })]);
  await until('the new route is served', async () => (await get('shop.test/')).name === 'b');
  await hideMaster();
  await new Haproxy(host).stop();
  t.equal(await control.worker(), null);
});

t.test('a reload keeps WebSockets, and idle connections get the new routes', async (t) => {
  const { serve, get, ports } = await openProxy(t);
  await serve(shop);
  const echo = await openTunnel(t, ports.http, 'shop.test');
  const idle = { agent: new http.Agent({ keepAlive: true }), localAddress: '127.0.0.5' };
  t.teardown(() => idle.agent.destroy());
  await get('shop.test/', idle);
  await serve([ingressOf('shop', { paths: [['Prefix', '/', 'b']] })]);
  t.equal(await echo('still here'), 'still here');
  const last = await until('the old worker closes the connection', async () => {
    const answer = await get('shop.test/', idle);
    return answer.headers.connection === 'close' && answer;
  });
  t.has(last, { name: 'b', sent: { 'x-forwarded-for': '127.0.0.5' } });
});

t.test('a draining node closes each connection after its request', async (t) => {
  const { serve, get, proxy } = await openProxy(t);
  const ask = async () =>
    (await get('shop.test/', { headers: { connection: 'keep-alive' } })).headers.connection;
  await serve(shop, proxy, true);
  t.equal(await ask(), 'close');
  await serve(shop);
  await until('connections are kept again', async () => (await ask()) !== 'close');
});

t.test('requests avoid a dead endpoint, and do not wait for a lost machine', async (t) => {
  const { serve, get, endpoints, lost, a, b } = await openProxy(t);
  endpoints['default/a'] = [a, b];
  await serve(shop);
  b.close();
  for (const method of ['GET', 'GET', 'POST', 'POST'])
    t.has(await get('shop.test/', { method }), { name: 'a' });
  let isCut = false;
  get('shop.test/hang').catch(() => {
    isCut = true;
  });
  await once(a.server, 'request');
  endpoints['default/a'] = [];
  lost.push(a);
  await serve(shop);
  t.has(await get('shop.test/'), { status: 503 });
  t.notOk(isCut, 'requests get time to try another endpoint');
  await until('the request is cut', () => serve(shop).then(() => isCut), 20);
});

t.test('bad Secrets and objects that HAProxy refuses leave the others alone', async (t) => {
  const { serve, get } = await openProxy(t);
  const good = pemFor('good.test');
  const bad = ['missing', 'garbage', 'mixed', 'weak'];
  const { problems } = await serve([
    secretOf('good', good),
    secretOf('garbage', 'no PEM'),
    secretOf('mixed', pemFor('mixed.test'), good),
    secretOf('weak', pemFor('weak.test', 'rsa:512')),
    ...['good', ...bad].map((name) => ingressOf(name, { spec: { tls: [{ secretName: name }] } })),
    ingressOf('regex', { paths: [['ImplementationSpecific', '/\\y', 'a']], nginx: { 'use-regex': 'true' } }),
  ]);
  t.match(
    problems.map(({ message }) => message),
    [
      /missing does not exist/,
      /garbage has no certificate/,
      /mixed has a key that does not belong/,
      /weak key/,
      /HAProxy refuses it: .*regex/,
    ],
  );
  t.has(await get('https://good.test/'), { name: 'a', subject: 'good.test' });
  for (const name of bad) t.has(await get(`https://${name}.test/`), { name: 'a', subject: 'fallback' });
});

t.test('HAProxy leaves an occupied port alone, takes it when it is free, and stops', async (t) => {
  const { serve, get, ports, proxy, host } = await openProxy(t);
  const other = net.createServer();
  await listen(other, '127.0.0.1', ports.http);
  t.same((await serve(shop)).occupied, ['http']);
  t.has(await get('https://shop.test/'), { name: 'a' });
  await once(other.close(), 'close');
  await serve(shop);
  t.has(await get('shop.test/'), { name: 'a' });
  await proxy.stop();
  await t.rejects(get('shop.test/'));
  t.notMatch(readdirSync(host.directory, { recursive: true }).join(), /\.pem|\.cfg/);
});

t.test('validateProgram says what to install', async (t) => {
  const program = `${t.testdir()}/haproxy`;
  t.match(await validateProgram(program), /needs .*apt install haproxy/);
  writeFileSync(program, '#!/bin/sh\necho HAProxy version 2.4.22', { mode: 0o755 });
  t.match(await validateProgram(program), /too old/);
});
