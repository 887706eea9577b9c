/** Ordinary requests and answers pass a real HAProxy unchanged. */
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { json } from 'node:stream/consumers';
import t from 'tap';
import { listen } from './testing/http.ts';
import { gatewayOf, httpRouteOf, ingressOf, ruleOf } from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';

t.test('the pod gets the original URL and large headers', async (t) => {
  const { serve, get, ports } = await openProxy(t);
  await serve([
    ingressOf('shop'),
    ingressOf('listed', { nginx: { 'allowlist-source-range': '127.0.0.0/8', 'proxy-body-size': '4G' } }),
    ingressOf('mesh', { nginx: { 'upstream-vhost': '$service_name.$namespace.svc:$service_port' } }),
  ]);
  const session = http2.connect(`https://127.0.0.1:${ports.https}`, {
    rejectUnauthorized: false,
    servername: 'shop.test',
  });
  const headers = Object.fromEntries(['a', 'b', 'c', 'd'].map((name) => [name, name.repeat(8000)]));
  for (const url of ['/b//k', '/x/https://img.test/a.png', '/a%20b?q=100%', '/%7Ea%2fb?x=%7Ey?', '/.a?']) {
    for (const host of ['shop.test', 'listed.test']) t.equal((await get(host + url, { headers })).url, url);
    t.has(await json(session.request({ ':authority': 'shop.test', ':path': url, ...headers })), {
      url,
      sent: headers,
    });
  }
  session.destroy();
  for (const url of ['/a/../b', '/a/%2E%2e/b', '//b']) t.has(await get(`shop.test${url}`), { url: '/b' });
  t.has(await get('listed.test/', { method: 'PUT', headers: { 'content-length': '5000000000' } }), {
    status: 413,
  });
  const { sent } = await get('mesh.test/', { headers: { proxy: 'x', x_forwarded_for: 'x' } });
  t.strictSame([sent?.host, sent?.proxy], ['a.default.svc:80', undefined]);
  t.equal(sent?.x_forwarded_for, undefined);
});

t.test('a large page keeps large cookies and added headers', async (t) => {
  const { serve, get, endpoints } = await openProxy(t);
  const cookies = ['a', 'b', 'c', 'd', 'e'].map((name) => `${name}=${'x'.repeat(3900)}`);
  const server = http.createServer((_, response) =>
    response.setHeader('set-cookie', cookies).end('x'.repeat(200_000)),
  );
  t.teardown(() => server.close().closeAllConnections());
  endpoints['default/a'] = [await listen(server)];
  const value = "'self'; ".repeat(512).trim();
  const set = ['one', 'two'].map((name) => ({ name, value }));
  await serve([
    gatewayOf(),
    httpRouteOf('shop', [
      ruleOf('a', '/', {}, [{ type: 'ResponseHeaderModifier', responseHeaderModifier: { set } }]),
    ]),
  ]);
  const { headers, body } = await get('shop.test/');
  t.equal(body.length, 200_000);
  t.has(headers, { 'set-cookie': cookies, one: value, two: value });
});

t.test('a quiet two-way stream outlasts the default timeout', async (t) => {
  const { serve, get, endpoints, ports } = await openProxy(t, { timeoutSeconds: 1 });
  const server = http2.createServer((request, response) =>
    request.on('data', (piece) => response.write(piece)),
  );
  t.teardown(() => void server.close());
  endpoints['default/b'] = [await listen(server)];
  await serve([
    ingressOf('shop'),
    ingressOf('grpc', { paths: [['Prefix', '/', 'b']], nginx: { 'backend-protocol': 'GRPC' } }),
  ]);
  const session = http2.connect(`https://127.0.0.1:${ports.https}`, {
    rejectUnauthorized: false,
    servername: 'grpc.test',
  });
  const stream = session.request({ ':authority': 'grpc.test', ':method': 'POST' });
  stream.write('first');
  await once(stream, 'data');
  for (const visit of ['first', 'second']) t.has(await get('shop.test/hang'), { status: 504 }, visit);
  stream.write('last');
  t.equal(String(await once(stream, 'data')), 'last');
  session.destroy();
});

t.test('each Service of a host has its own cookie for affinity', async (t) => {
  const { serve, get } = await openProxy(t);
  const nginx = { affinity: 'cookie' };
  await serve([
    ingressOf('shop', {
      paths: [
        ['Prefix', '/one', 'a'],
        ['Prefix', '/two', 'b'],
      ],
      nginx,
    }),
    ingressOf('own', {
      nginx: {
        ...nginx,
        'session-cookie-path': '/x',
        'session-cookie-samesite': 'Lax',
        'session-cookie-max-age': '9',
      },
    }),
  ]);
  const attributesAt = async (url: string) =>
    String((await get(url)).headers['set-cookie']).replace(/^INGRESSCOOKIE=\w+; /, '');
  t.equal(await attributesAt('shop.test/one'), 'Path=/one; HttpOnly');
  t.equal(await attributesAt('https://shop.test/two/x'), 'Path=/two; HttpOnly; Secure');
  t.equal(await attributesAt('own.test/'), 'Path=/x; Max-Age=9; SameSite=Lax; HttpOnly');
});

t.test('only a trusted proxy names the visitor and the scheme', async (t) => {
  const { serve, get } = await openProxy(t, { trustedProxies: ['127.0.1.0/24'] });
  const nginx = { 'allowlist-source-range': '192.0.2.0/24,2001:db8::/32,127.0.1.0/24' };
  await serve([ingressOf('shop', { nginx, spec: { tls: [{}] } })]);
  // A proxy sends the requests of all visitors through one connection.
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  t.teardown(() => agent.destroy());
  const headersOf = (chain: string) => ({ 'x-forwarded-for': chain, 'x-forwarded-proto': 'https' });
  const through = (chain: string) =>
    get('shop.test/', { agent, localAddress: '127.0.1.2', headers: headersOf(chain) });
  t.has((await through('198.51.100.1, 192.0.2.9, 127.0.1.3')).sent, {
    'x-forwarded-for': '192.0.2.9',
    'x-real-ip': '192.0.2.9',
    'x-forwarded-proto': 'https',
    'x-forwarded-port': '443',
    'x-forwarded-host': 'shop.test',
  });
  t.has((await through('2001:db8::1')).sent, { 'x-real-ip': '2001:db8::1' });
  for (const chain of ['192.0.2.9, 198.51.100.1', '192.0.2.9, unknown'])
    t.has(await through(chain), { status: 403 }, chain);
  t.has(await get('shop.test/', { headers: headersOf('192.0.2.9') }), { status: 308 });
  t.has(await get('https://shop.test/', { headers: headersOf('192.0.2.9') }), { status: 403 });
});
