/**
 * Sends proxy requests to servers of this test. A simulated container engine says that the servers run in
 * pods. `dial` connects only to these servers, whatever the requested address is.
 */
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { ApiError } from '../../api/status.ts';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { openServer } from '../../apiserver/http/testing/open-server.ts';
import type { LocalPods } from './local-pods.ts';
import { proxies } from './proxies.ts';

const pods = '/api/v1/namespaces/d/pods';
const services = '/api/v1/namespaces/d/services';
const slices = '/apis/discovery.k8s.io/v1/namespaces/d/endpointslices';

/** The addresses of the running pods, by UID. */
type Addresses = Map<string, string>;

function engineOf(addresses: Addresses): LocalPods {
  const engine = {
    listPodSandbox: async ({ filter }: { filter: { labelSelector: Record<string, string> } }) => {
      const [uid = ''] = Object.values(filter.labelSelector);
      return { items: addresses.has(uid) ? [{ id: uid }] : [] };
    },
    podSandboxStatus: async ({ podSandboxId }: { podSandboxId: string }) => ({
      status: { network: { ip: addresses.get(podSandboxId) } },
    }),
  };
  return { engine, directories: { pods: '', logs: '' }, nowMilliseconds: Date.now } as unknown as LocalPods;
}

/** Opens the API server of the node `n1`. It forwards requests for the node `n2` to a second API server. */
async function open(t: Test) {
  const addresses: Addresses = new Map();
  const dialled: string[] = [];
  const ports = new Map<number, number>();
  const of = (nodeName: string, forward: (request: HttpRequest) => Promise<unknown>) =>
    proxies({
      nodeName: () => nodeName,
      local: () => engineOf(addresses),
      forward: async (name, request) =>
        (await forward({ ...request, path: request.path, name } as never)) as never,
      addresses: () => ['127.0.0.1', '::1', '192.0.2.7'],
      isOnline: (name) => name !== 'n9',
      identityHeaders: ['X-Auth-User', 'X-Auth-Extra-'],
      askAgent: async (path) => ({ code: 200, headers: {}, body: [Buffer.from(`agent ${path}`)] }),
      random: Math.random,
      dial: async (host, port) => {
        dialled.push(`${host}:${port}`);
        const own = ports.get(port);
        if (own === undefined) throw Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
        const socket = net.connect(own, '127.0.0.1');
        await once(socket, 'connect');
        return socket;
      },
    });
  const first = await openServer(t, {
    connections: of('n1', async (request) => {
      const pairs = Array.from({ length: request.rawHeaders.length / 2 }, (_, index) =>
        request.rawHeaders.slice(2 * index, 2 * index + 2),
      );
      const headers = Object.fromEntries(pairs.map(([name = '', value]) => [name.toLowerCase(), value]));
      const user = { name: 'me', uid: '', groups: ['system:masters'], extra: {} };
      return await second.server.handleAs(user, { ...request, headers });
    }),
  });
  const { store, kinds, ask } = first;
  const second = await openServer(t, {
    store,
    kinds,
    connections: of('n2', async () => {
      throw new ApiError('InternalError', 'a request travels in circles');
    }),
  });
  await ask('POST', '/api/v1/namespaces', { body: { metadata: { name: 'd' } }, headers: json });
  const create = async (path: string, body: object): Promise<{ readonly metadata: { uid: string } }> => {
    const reply = await ask('POST', path, { body, headers: json });
    if (reply.code !== 201) throw new Error(reply.text);
    return JSON.parse(reply.text);
  };
  return {
    ...first,
    dialled,
    create,
    /** Makes `dial` connect to this server for this port, at any address. */
    serve: (port: number, server: http.Server) => listen(t, server).then((own) => void ports.set(port, own)),
    /** @param status the status in the API, which can contain a wrong address */
    startPod: async (name: string, address: string | null, more: object = {}, status: object = {}) => {
      const containers = [{ name: 'c', image: 'i', ports: [{ name: 'web', containerPort: 8080 }] }];
      const spec = { nodeName: 'n1', containers, ...more };
      const { metadata } = await create(pods, { metadata: { name }, spec });
      if (address !== null) addresses.set(metadata.uid, address);
      const path = `${pods}/${name}/status`;
      const patch = { 'content-type': 'application/merge-patch+json' };
      const said = { podIP: address, podIPs: [{ ip: address }], ...status };
      if (address !== null) await ask('PATCH', path, { body: { status: said }, headers: patch });
    },
  };
}

const json = { 'content-type': 'application/json' };

async function listen(t: Test, server: http.Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    server.close();
    server.closeAllConnections();
  });
  return (server.address() as AddressInfo).port;
}

/** Creates a server that answers each request with a description of the request. */
function echo(name: string): http.Server {
  return http.createServer(async (request, answer) => {
    let body = '';
    for await (const piece of request) body += piece;
    const { method, url, headers } = request;
    answer.setHeader('content-type', 'application/json').setHeader('x-method', String(method));
    answer.end(JSON.stringify({ name, method, url, headers, body }));
  });
}

t.test('pods/proxy forwards every method, path, query and body, but no credentials', async (t) => {
  const { ask, serve, startPod, faults } = await open(t);
  await serve(8080, echo('web'));
  await startPod('web', '10.42.0.5');
  const headers = {
    authorization: 'Bearer secret',
    'x-remote-user': 'eve',
    'x-remote-group': 'system:masters',
    'impersonate-user': 'me',
    'impersonate-group': 'system:masters',
    'x-forwarded-for': '192.0.2.1',
    'x-trivet-endpoint': 'x',
    cookie: 'session=1',
    'x-own': 'kept',
    'x-auth-user': 'eve',
    'x-auth-extra-scope': 'eve',
  };
  for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']) {
    const path = `${pods}/web:8080/proxy/a%2Fb//c/?x=%20&y`;
    const reply = await ask(method, path, { body: 'foo', headers: method === 'GET' ? headers : {} });
    const heard = JSON.parse(reply.text);
    t.match(heard, { name: 'web', method, url: '/a%2Fb//c/?x=%20&y', body: 'foo' });
    if (method !== 'GET') continue;
    t.match(heard.headers, {
      cookie: 'session=1',
      'x-own': 'kept',
      'x-forwarded-for': '192.0.2.1, 127.0.0.1',
      'x-forwarded-uri': `${pods}/web:8080/proxy/a%2Fb//c/`,
    });
    t.notMatch(JSON.stringify(heard.headers), /secret|eve|masters|impersonate|x-trivet/);
  }
  t.match(await ask('HEAD', `${pods}/web/proxy/x`), { code: 200, text: '', headers: { 'x-method': 'HEAD' } });
  t.match(
    JSON.parse((await ask('GET', `${pods}/http:web:web/proxy/`)).text),
    { url: '/' },
    'a port can be requested by its name',
  );
  t.equal((await ask('TRACE', `${pods}/web/proxy/`)).code, 405);
  t.same(faults, []);
});

t.test('pods/proxy rewrites links and redirects, and adds a missing slash after "proxy"', async (t) => {
  const { ask, serve, startPod } = await open(t);
  const page = '<a href="/rewriteme">test</a>';
  const server = http.createServer(({ url }, answer) => {
    if (url === '/old') answer.writeHead(302, { location: '/new?a' }).end();
    else {
      const packed = url === '/packed' ? { 'content-encoding': 'gzip' } : {};
      answer.writeHead(200, { 'content-type': 'text/html; charset=utf-8', ...packed });
      answer.end(url === '/packed' ? gzipSync(page) : page);
    }
  });
  await serve(8080, server);
  await startPod('web', '10.42.0.5');
  const prefix = `${pods}/web:8080/proxy`;
  for (const method of ['GET', 'HEAD'])
    t.match(await ask(method, `${prefix}?a=b`), { code: 301, headers: { location: `${prefix}/?a=b` } });
  t.match(await ask('GET', `${prefix}/old`), { code: 302, headers: { location: `${prefix}/new?a` } });
  for (const path of ['/', '/packed']) {
    const { text, headers } = await ask('GET', `${prefix}${path}`, {
      headers: { 'accept-encoding': 'gzip' },
    });
    t.equal(text, `<a href="${prefix}/rewriteme">test</a>`);
    t.equal(headers['content-encoding'], undefined);
  }
});

t.test('pods/proxy upgrades connections, and streams in both directions', async (t) => {
  const { open: send, serve, startPod } = await open(t);
  const server = http.createServer((request, answer) => {
    request.on('data', (piece: Buffer) => answer.write(`heard ${piece}`)).on('end', () => answer.end());
  });
  server.on('upgrade', ({ headers }: IncomingMessage, socket: Duplex) => {
    socket.write(`HTTP/1.1 101 Yes\r\nConnection: Upgrade\r\nUpgrade: ${headers.upgrade}\r\n\r\n`);
    socket.pipe(socket);
  });
  await serve(8080, server);
  await startPod('web', '10.42.0.5');
  const upgrade = send('GET', `${pods}/web/proxy/ws`, { connection: 'Upgrade', upgrade: 'websocket' });
  upgrade.end();
  const [head, socket] = (await once(upgrade, 'upgrade')) as [IncomingMessage, Duplex];
  t.equal(head.headers.upgrade, 'websocket');
  socket.write('hello');
  t.equal(String((await once(socket, 'data'))[0]), 'hello');
  socket.destroy();
  const request = send('POST', `${pods}/web/proxy/`, { 'transfer-encoding': 'chunked' });
  request.write('one');
  const [answer] = (await once(request, 'response')) as [IncomingMessage];
  t.equal(
    String((await once(answer, 'data'))[0]),
    'heard one',
    'the answer arrives before the request has ended',
  );
  request.end();
});

t.test('services/proxy forwards requests to a ready pod of the service, also on another node', async (t) => {
  const { ask, create, serve, startPod } = await open(t);
  await serve(8080, echo('web'));
  const endpoint = (name: string, address: string, ready = true) => ({
    addresses: [address],
    conditions: { ready },
    targetRef: { kind: 'Pod', namespace: 'd', name },
  });
  await startPod('here', '10.42.0.5');
  await startPod('there', '10.42.1.5', { nodeName: 'n2' });
  await startPod('lost', '10.42.9.5', { nodeName: 'n9' });
  const ports = [{ name: 'http', port: 80, targetPort: 8080 }];
  await create(services, { metadata: { name: 'web' }, spec: { ports } });
  const slice = (name: string, endpoints: readonly object[]) => ({
    metadata: { name, labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 8080 }],
    endpoints,
  });
  const path = `${services}/web:80/proxy/x`;
  t.match(JSON.parse((await ask('GET', path)).text), {
    code: 503,
    message: /no endpoints available for service "web": none of its pods is ready/,
  });
  await create(slices, slice('a', [endpoint('lost', '10.42.9.5'), endpoint('there', '10.42.1.5')]));
  const heard = JSON.parse((await ask('GET', path)).text);
  t.match(heard, { name: 'web', url: '/x' }, 'the request reaches the pod through the other node');
  t.equal(heard.headers['x-trivet-endpoint'], undefined);
  t.match(JSON.parse((await ask('GET', `${services}/http:web:http/proxy/`)).text), { name: 'web' });
  for (const [name, why] of [
    ['web', /only ports with names: ask for web:http/],
    ['web:81', /no port 81: ask for web:http/],
    ['ftp:web:80', /invalid service request/],
    ['none:80', /services \\?"none\\?" not found/],
  ] as const)
    t.match((await ask('GET', `${services}/${name}/proxy/`)).text, why);
});

t.test('a forged address is never dialled', async (t) => {
  const { ask, create, dialled, serve, startPod } = await open(t);
  await serve(8080, echo('web'));
  await startPod('web', '10.42.0.5', {}, { podIP: '169.254.169.254', podIPs: [{ ip: '169.254.169.254' }] });
  t.equal((await ask('GET', `${pods}/web/proxy/`)).code, 200);
  t.same(dialled, ['10.42.0.5:8080'], 'the address comes from the container engine');
  for (const [index, address] of [
    '127.0.0.1',
    '169.254.169.254',
    '::1',
    '::ffff:127.0.0.1',
    'fe80::1',
  ].entries()) {
    await startPod(`p${index}`, address);
    const reply = await ask('GET', `${pods}/p${index}/proxy/`);
    t.match(reply, { code: 400, text: /which is not allowed/ }, address);
  }
  await create(services, { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } });
  const labels = { 'kubernetes.io/service-name': 'web' };
  const targetRef = { kind: 'Pod', namespace: 'd', name: 'web' };
  await create(slices, {
    metadata: { name: 'a', labels },
    addressType: 'IPv4',
    ports: [{ name: '', port: 80 }],
    endpoints: [{ addresses: ['192.0.2.1'] }, { addresses: ['192.0.2.2'], targetRef }],
  });
  t.equal((await ask('GET', `${services}/web/proxy/`)).code, 503, 'no pod has these addresses');
  t.equal(dialled.length, 1);
  await startPod('host', '192.0.2.7', { hostNetwork: true });
  t.equal((await ask('GET', `${pods}/host/proxy/`)).code, 200);
  t.equal(dialled[1], '192.0.2.7:8080', 'a pod with hostNetwork is not reached at 127.0.0.1');
});

t.test('the errors of a proxy say what to do', async (t) => {
  const { ask, certificate, serve, startPod } = await open(t);
  await startPod('web', '10.42.0.5');
  await startPod('ended', null);
  await serve(8080, echo('web'));
  const { privateKey: key, certificate: cert } = certificate;
  const secure = https.createServer({ key, cert }, (_, answer) => answer.end('secure'));
  await serve(8443, secure as unknown as http.Server);
  t.match(await ask('GET', `${pods}/https:web:8443/proxy/`), { code: 200, text: 'secure' });
  for (const [name, code, why] of [
    ['none', 404, /pods \\"none\\" not found/],
    ['web:81', 503, /nothing listens at port 81 of pod web, so name the port of its server/],
    ['web:0', 400, /use a number from 1 to 65535/],
    ['web:ssh', 400, /pod web declares no port with this name/],
    ['ended', 503, /pod ended is not running \(Pending\)/],
    ['web:8443', 503, /if it speaks HTTPS, ask for https:NAME:PORT/],
    ['https:web:8080', 503, /if it speaks HTTP, ask for http:NAME:PORT/],
    ['a:b:c:d', 400, /invalid pod request .*write it as NAME, NAME:PORT/],
  ] as const) {
    const reply = await ask('GET', `${pods}/${name}/proxy/`);
    t.match(reply, { code, text: why }, name);
  }
});
