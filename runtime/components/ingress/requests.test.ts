/** Sends requests through a real HAProxy that runs the plan. */
import { once } from 'node:events';
import http2 from 'node:http2';
import https from 'node:https';
import t from 'tap';
import { empty } from '../../testing/empty.ts';
import { listen } from './testing/http.ts';
import {
  backendOf,
  gatewayOf,
  httpRouteOf,
  ingressOf,
  objectOf,
  pemFor,
  ruleOf,
  serviceOf,
} from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';
import { requestTable, tableObjects } from './testing/request-table.ts';

t.test('HAProxy answers the table of requests', async (t) => {
  const { serve, get } = await openProxy(t);
  const { problems } = await serve(tableObjects);
  t.same(
    problems.map(({ about }) => about.metadata.name),
    ['foreign', 'missing', 'broken'],
  );
  for (const row of requestTable) t.has(await get(row.url, row), row.answer, row.url);
});

t.test('the annotations of ingress-nginx take effect', async (t) => {
  const { serve, get, endpoints, a, b } = await openProxy(t);
  endpoints['default/b'] = [a, b];
  const { problems } = await serve([
    ingressOf('rewrite', {
      paths: [['ImplementationSpecific', '/app(/|$)(.*)', 'a']],
      nginx: { 'rewrite-target': '/$2' },
    }),
    ingressOf('same', { nginx: { 'rewrite-target': '/' } }),
    ingressOf('regex', {
      paths: [['ImplementationSpecific', '/v[0-9]', 'a']],
      nginx: { 'use-regex': 'true' },
    }),
    ingressOf('force', { nginx: { 'force-ssl-redirect': 'true' } }),
    ingressOf('moved', { nginx: { 'permanent-redirect': 'https://new.test$request_uri' } }),
    ingressOf('root', { nginx: { 'app-root': '/app', 'upstream-vhost': 'inner.test' } }),
    ingressOf('small', { nginx: { 'proxy-body-size': '1k' } }),
    ingressOf('large', { nginx: { 'proxy-body-size': '1M' } }),
    ingressOf('slow', { nginx: { 'proxy-read-timeout': '1', 'proxy-connect-timeout': '9' } }),
    ingressOf('cors', { nginx: { 'enable-cors': 'true', 'cors-allow-origin': 'https://*.shop.test' } }),
    ingressOf('sticky', {
      paths: [['Prefix', '/', 'b']],
      nginx: { affinity: 'cookie', 'session-cookie-max-age': '60' },
    }),
  ]);
  t.match(problems, empty);
  t.has(await get('rewrite.test/APP/x/y?z'), { url: '/x/y?z' });
  t.has(await get('rewrite.test/app'), { url: '/' });
  t.has(await get('rewrite.test/apple'), { status: 404 });
  t.has(await get('same.test/x'), { url: '/x' });
  t.has(await get('regex.test/v1/x'), { url: '/v1/x' });
  t.has(await get('force.test:80/'), { status: 308, headers: { location: 'https://force.test/' } });
  t.has(await get('moved.test/x?y'), { status: 301, headers: { location: 'https://new.test/x?y' } });
  t.has(await get('root.test/'), { status: 302, headers: { location: '/app' } });
  t.has(await get('root.test/app'), { sent: { host: 'inner.test' } });
  t.has(await get('slow.test/hang'), { status: 504 });
  const chunked = { 'transfer-encoding': 'chunked' };
  for (const [name, bytes, headers, status] of [
    ['small', 1024, {}, 200],
    ['small', 1025, {}, 413],
    ['small', 1024, chunked, 200],
    ['small', 1025, chunked, 413],
    ['large', 500_000, {}, 200],
    ['large', 500_000, chunked, 200],
  ] as const)
    t.has(await get(`${name}.test/`, { method: 'POST', headers, body: 'x'.repeat(bytes) }), { status });
  const preflight = (origin: string) =>
    get('cors.test/', { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'PUT' } });
  t.has(await preflight('https://a.shop.test'), {
    status: 204,
    headers: { 'access-control-allow-origin': 'https://a.shop.test' },
  });
  t.notOk((await preflight('https://a.shop.test.other.test')).headers['access-control-allow-origin']);
  const { name, headers } = await get('sticky.test/');
  const [cookie = ''] = String(headers['set-cookie']).split(';');
  for (let count = 0; count < 3; count += 1)
    t.has(await get('sticky.test/', { headers: { cookie } }), { name });
});

t.test('a path with a list of sources is protected in each of its spellings', async (t) => {
  const { serve, get } = await openProxy(t);
  const nginx = {
    'whitelist-source-range': '127.0.1.0/24, 2001:db8::/32',
    'denylist-source-range': '127.0.1.9',
  };
  await serve([
    ingressOf('shop'),
    ingressOf('admin', { host: 'shop.test', paths: [['Prefix', '/admin', 'b']], nginx }),
  ]);
  t.has(await get('shop.test/admin', { localAddress: '127.0.1.2' }), { name: 'b' });
  t.has(await get('shop.test/admin', { localAddress: '127.0.1.9' }), { status: 403 });
  for (const path of ['/admin', '//admin', '/%61dmin', '/x/../admin', '/x/%2e%2E/admin', '/../admin'])
    t.has(await get(`shop.test${path}`), { status: 403 }, path);
  t.has(await get('shop.test/x/..%2Fadmin'), { status: 400 });
  t.notOk((await get('shop.test/admin', { headers: { host: 'shop.test:/x' } })).name);
});

t.test('HAProxy speaks HTTP/2 to visitors, and gRPC or TLS to pods', async (t) => {
  const { serve, get, endpoints, ports } = await openProxy(t);
  const grpc = http2.createServer((_, response) => {
    response.addTrailers({ 'grpc-status': '0' });
    response.end('x');
  });
  const pem = pemFor('pod.test');
  const secure = https.createServer({ key: pem, cert: pem }, (_, response) => response.end('secure'));
  t.teardown(() => [grpc.close(), secure.close()]);
  const objects = ['grpc', 'https'].flatMap((name) => [
    serviceOf(name),
    ingressOf(name, { paths: [['Prefix', '/', name]], nginx: { 'backend-protocol': name } }),
  ]);
  await serve(objects);
  Object.assign(endpoints, { 'default/grpc': [await listen(grpc)], 'default/https': [await listen(secure)] });
  await serve(objects);
  t.has(await get('https.test/'), { body: 'secure' });
  const session = http2.connect(`https://127.0.0.1:${ports.https}`, {
    rejectUnauthorized: false,
    servername: 'grpc.test',
  });
  const [trailers] = await once(session.request({ ':authority': 'grpc.test' }).resume(), 'trailers');
  session.destroy();
  t.equal(trailers['grpc-status'], '0');
});

t.test('an HTTPRoute shares requests by weight, and times out', async (t) => {
  const { serve, get } = await openProxy(t);
  const backendRefs = [backendOf('a', 6), backendOf('b', 2), backendOf('missing', 2)];
  await serve([
    gatewayOf(),
    httpRouteOf('shop', [{ backendRefs }, { ...ruleOf('a', '/hang'), timeouts: { request: '50ms' } }]),
  ]);
  const names: string[] = [];
  while (names.length < 500) names.push((await get('shop.test/')).name ?? 'failed');
  // The tolerance is more than five standard deviations.
  for (const [name, count] of Object.entries({ a: 300, b: 100, failed: 100 }))
    t.ok(Math.abs(names.filter((one) => one === name).length - count) < 60, name);
  t.has(await get('shop.test/hang'), { status: 504 });
});

t.test('known ACME tokens are answered before redirects, and a default backend gets the rest', async (t) => {
  const { serve, get } = await openProxy(t);
  await serve([
    ingressOf('shop', { spec: { tls: [{ hosts: ['shop.test'] }] } }),
    ingressOf('plain', { spec: { tls: [{}] }, nginx: { 'ssl-redirect': 'false' } }),
    ingressOf('rest', {
      spec: { rules: [], defaultBackend: { service: { name: 'b', port: { name: 'web' } } } },
    }),
    objectOf('v1', 'ConfigMap', 'challenges', { data: { '-known': '-known.print', bad: 'x\n y' } }),
  ]);
  const challenge = (token: string) => get(`shop.test/.well-known/acme-challenge/${token}`);
  t.has(await challenge('-known'), { status: 200, body: '-known.print' });
  for (const token of ['bad', '-known2']) t.has(await challenge(token), { status: 308 });
  t.has(await get('plain.test/'), { name: 'a' });
  t.has(await get('unknown.test/'), { name: 'b' });
});
