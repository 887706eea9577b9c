import { execFileSync } from 'node:child_process';
import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { type SendOptions, send } from './send.ts';
import { listen, serve } from './testing/servers.ts';

const cwd = t.testdir();
function certificate(name: string) {
  const words = `req -x509 -newkey ed25519 -nodes -keyout key -out ${name} -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1,DNS:far.invalid`;
  execFileSync('openssl', words.split(' '), { cwd, stdio: 'ignore' });
  return { key: readFileSync(`${cwd}/key`), cert: readFileSync(`${cwd}/${name}`, 'utf8') };
}
const [ofSystem, ofUser] = [certificate('system'), certificate('user')];
process.env.SSL_CERT_FILE = `${cwd}/system`;
const get = async (url: string | URL, options?: SendOptions) => text(await send(new URL(url), options));
const greet: http.RequestListener = (_, response) => response.end('hello');
const untrusted = { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' };

t.test('send trusts the system’s store and further authorities, or only the named ones', async (t) => {
  const port = await listen(t, https.createServer(ofSystem, greet));
  const user = `https://127.0.0.1:${await listen(t, https.createServer(ofUser, greet))}`;
  const address = { host: '127.0.0.1', port };
  t.equal(await get('https://far.invalid', { address }), 'hello');
  await t.rejects(get('https://other.invalid', { address }), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
  await t.rejects(get('https://127.0.0.2', { address }), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
  await t.rejects(get('https://far.invalid', { address, trust: { only: ofUser.cert } }), untrusted);
  t.equal(await get(user, { trust: { also: ofUser.cert }, keepAlive: true }), 'hello');
  await t.rejects(get(user, { keepAlive: true }), untrusted, 'a shared connection lends no trust');
});

t.test('send uses proxies with and without TLS, and reports their refusal', async (t) => {
  const port = await listen(t, https.createServer(ofSystem, greet));
  for (const [scheme, proxy] of [
    ['', http.createServer()],
    ['https://', https.createServer(ofSystem)],
  ] as [string, http.Server][]) {
    proxy.on('request', ({ url, headers }, response) =>
      response.end(`${url} ${headers['proxy-authorization']}`),
    );
    proxy.on('connect', ({ headers }, client) => {
      client.on('error', () => {});
      if (headers['proxy-authorization'] !== 'Basic YTpi') return void client.end('HTTP/1.1 407 x\r\n\r\n');
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      client.pipe(net.connect(port, '127.0.0.1').on('error', () => {})).pipe(client);
    });
    const host = `127.0.0.1:${await listen(t, proxy)}`;
    const as = (login: string) => ({
      environment: { https_proxy: `${scheme}${login}@${host}`, http_proxy: `${scheme}${login}@${host}` },
    });
    t.equal(await get('https://far.invalid', as('a:b')), 'hello');
    t.equal(await get('http://far.invalid/x?y', as('a:b')), 'http://far.invalid/x?y Basic YTpi');
    await t.rejects(
      get('https://far.invalid', as('a:c')),
      /^the proxy answers 407 Proxy Authentication Required$/,
    );
  }
});

t.test('limits and signals end the handshake, the wait for an answer, and the body', async (t) => {
  const port = await listen(t, net.createServer());
  const endless = await serve(t, (_, response) => response.write('a'));
  for (const url of [`https://127.0.0.1:${port}`, `http://127.0.0.1:${port}`, endless]) {
    await t.rejects(get(url, { silenceMilliseconds: 100 }), /silent for/);
    await t.rejects(get(url, { limitMilliseconds: 100 }), /no answer in/);
    await t.rejects(get(url, { signal: AbortSignal.timeout(100) }), { name: 'TimeoutError' });
  }
});

t.test('keepAlive shares a connection, and replaces one that the server closes', async (t) => {
  const ports: unknown[] = [];
  const url = await serve(t, ({ socket }, response) =>
    ports.push(socket.remotePort) === 3 ? socket.destroy() : response.end('a'),
  );
  for (let count = 0; count < 3; count += 1) t.equal(await get(url, { keepAlive: true }), 'a');
  t.strictSame(
    ports.map((port) => port === ports[0]),
    [true, true, true, false],
  );
});

t.test('a slow address still wins after the next one has been tried', async (t) => {
  const port = await listen(t, http.createServer(greet));
  const addresses = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  t.capture(dns, 'lookup', (_name, _options, done) => done(null, addresses));
  // The first attempt completes only when the second has failed.
  const slow = new net.Socket();
  t.capture(net, 'connect', ({ host }) => {
    if (host === '127.0.0.1') return slow;
    return new net.Socket()
      .on('close', () => slow.destroyed || slow.connect(port, '127.0.0.1'))
      .destroy(new Error('no route'));
  });
  t.equal(await get(`http://localhost:${port}`), 'hello');
});
