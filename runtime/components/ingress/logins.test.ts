/** Passwords and external authentication in a real HAProxy. */
import { execFileSync } from 'node:child_process';
import http from 'node:http';
import t, { type Test } from 'tap';
import { empty } from '../../testing/empty.ts';
import { until } from '../../testing/until.ts';
import { chooseEndpoints, type EndpointView } from './endpoints.ts';
import { planRoutes } from './routes/plan-routes.ts';
import { filtersOf } from './routes/route.ts';
import { listen } from './testing/http.ts';
import { ingressOf, objectsOf, opaqueSecretOf, serviceOf } from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';

const as = (login: string) => ({
  headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}` },
});
const hashOf = (method: string, password: string) =>
  String(execFileSync('openssl', ['passwd', method, password])).trim();
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' };

t.test('a password admits its user, with each usual hash', async (t) => {
  const { serve, get } = await openProxy(t);
  const long = 'a long: pass phrase with ü';
  const users = [
    ['apache', 'right', hashOf('-apr1', 'right')],
    ['phrase', long, hashOf('-apr1', long)],
    ['a "b" #c', 'right', hashOf('-6', 'right')],
    ['bcrypt', 'right', '$2y$05$abcdefghijklmnopqrstuu8xaCxxL82bnl.UY74PMksDxIJShppPC'],
    ['plain', 'right', '{PLAIN}right'],
  ] as const;
  const { problems } = await serve([
    opaqueSecretOf('users', { auth: users.map(([name, , hash]) => `${name}:${hash}\r\n`).join('') }),
    opaqueSecretOf('map', { anna: hashOf('-1', 'own') }),
    ingressOf('shop', { nginx: { ...basic, 'auth-realm': 'The "shop"' } }),
    ingressOf('map', { nginx: { ...basic, 'auth-secret': 'default/map', 'auth-secret-type': 'auth-map' } }),
    ingressOf('any', { nginx: { ...basic, satisfy: 'any', 'allowlist-source-range': '127.0.1.0/24' } }),
    ingressOf('all', { nginx: { ...basic, 'allowlist-source-range': '127.0.1.0/24' } }),
  ]);
  t.match(problems, empty);
  t.has(await get('shop.test/'), {
    status: 401,
    headers: { 'www-authenticate': 'Basic realm="The \\"shop\\""' },
  });
  const checked = (url: string, login: string) =>
    until('the password is checked', () => get(url, as(login)).then((one) => one.status !== 429 && one));
  for (const [name, password] of users) {
    const { status, sent } = await checked('shop.test/', `${name}:${password}`);
    t.strictSame([status, sent?.authorization], [200, undefined], name);
    for (const wrong of ['', `${password}x`])
      t.has(await checked('shop.test/', `${name}:${wrong}`), { status: 401 }, name);
  }
  t.has(await get('map.test/', as('anna:own')), { status: 200 });
  t.has(await get('map.test/', as('apache:right')), { status: 401 });
  t.has(await get('any.test/', { localAddress: '127.0.1.2' }), { status: 200 });
  t.has(await checked('any.test/', 'plain:right'), { status: 200 });
  t.has(await get('any.test/'), { status: 401 });
  t.has(await get('all.test/', { localAddress: '127.0.1.2' }), { status: 401 });
  t.has(await get('all.test/', as('plain:right')), { status: 403 });
});

/** Answers as oauth2-proxy and Authelia do. */
async function openLogin(t: Test) {
  const questions: http.IncomingMessage[] = [];
  const server = http.createServer({ maxHeaderSize: 65_536 }, (request, response) => {
    questions.push(request);
    const status = Number(/session=(\d+)/.exec(request.headers.cookie ?? '')?.[1] ?? 401);
    const granted = {
      'Remote-User': 'anna',
      authorization: 'x'.repeat(6000),
      'x-private': 'x',
      'set-cookie': ['a=1', 'b=2'],
    };
    response.writeHead(status, status === 202 ? granted : { 'www-authenticate': 'Bearer' }).end('page');
  });
  t.teardown(() => server.close().closeAllConnections());
  return { questions, endpoint: await listen(server) };
}

t.test('an authentication service decides about each request', async (t) => {
  const { serve, get, endpoints } = await openProxy(t);
  const { questions, endpoint } = await openLogin(t);
  endpoints['default/login'] = [endpoint];
  const authelia = {
    'auth-method': 'GET',
    'auth-url': 'http://login.default.svc.cluster.local/api/authz/auth-request',
    'auth-response-headers': 'Remote-User, Remote-Groups,Authorization',
  };
  const objects = [
    serviceOf('login'),
    ingressOf('api', { nginx: { ...authelia, satisfy: 'any', 'allowlist-source-range': '127.0.1.2' } }),
    ingressOf('wiki', { nginx: { ...authelia, 'auth-signin': 'https://login.test?rm=$request_method' } }),
    ingressOf('oauth', { host: 'shop.test', paths: [['Prefix', '/oauth2', 'login']] }),
    ingressOf('shop', {
      nginx: {
        'auth-url': 'https://$host/oauth2/auth?allowed_groups=a',
        'auth-signin': 'https://$host/oauth2/start?rd=$escaped_request_uri',
      },
    }),
  ];
  t.match((await serve(objects)).problems, empty);
  t.has(await get('shop.test/a?b&c'), {
    status: 302,
    headers: { location: 'https://shop.test/oauth2/start?rd=%2Fa%3Fb%26c' },
  });
  t.same([questions[0]?.url, questions[0]?.headers.host], ['/oauth2/auth?allowed_groups=a', 'shop.test']);
  t.has(await get('https://wiki.test/x'), {
    headers: { location: 'https://login.test?rm=GET&rd=https://wiki.test%2Fx' },
  });
  t.has(await get('api.test/'), { status: 401, headers: { 'www-authenticate': 'Bearer' } });

  const claimed = {
    'remote-user': 'root',
    'remote-groups': 'root',
    remote_groups: 'root',
    'x-original-url': 'http://open.test/',
    'x-trivet-backend': 'no-route',
  };
  const headers = { ...claimed, cookie: `session=202; large=${'x'.repeat(20_000)}` };
  const answer = await get('https://wiki.test/%61//b?c', {
    method: 'POST',
    body: 'x'.repeat(300_000),
    headers,
  });
  t.has(answer, {
    url: '/a/b?c',
    sent: { 'remote-user': 'anna', authorization: 'x'.repeat(6000) },
    headers: { 'set-cookie': ['a=1', 'b=2'] },
  });
  t.notMatch(answer.body, /root|x-private/);
  t.has(questions.at(-1)?.headers, {
    'x-original-url': 'https://wiki.test/a/b?c',
    'x-original-method': 'POST',
    'x-forwarded-for': '127.0.0.1',
  });
  const exempt = await get('api.test/', { headers: claimed, localAddress: '127.0.1.2' });
  t.same([exempt.status, exempt.body.includes('root')], [200, false]);
  for (const [session, status] of [
    [403, 403],
    [302, 503],
    [500, 503],
  ])
    t.has(await get('wiki.test/', { headers: { cookie: `session=${session}` } }), { status });
  t.has(await get('wiki.test/', { headers: { ...headers, host: 'wiki.test:@open.test' } }), { status: 400 });
  const answers = await Promise.all(Array.from({ length: 50 }, () => get('wiki.test/', { headers })));
  t.same([...new Set(answers.map(({ status }) => status))], [200]);
  endpoints['default/login'] = [];
  await serve(objects);
  t.has(await get('wiki.test/', { headers }), { status: 503 });
});

t.test('auth-url can name only pods', async (t) => {
  const filtersFor = (url: string) =>
    filtersOf(planRoutes(objectsOf([ingressOf('shop', { nginx: { 'auth-url': url } })])).routes);
  for (const url of [
    'http://192.0.2.1:10250/',
    'https://outside.test/',
    'https://$host/oauth2/auth',
    'http://a.default.svc:81/',
    'http://a.default.svc/$request_uri',
  ])
    t.same(filtersFor(url)[0], { kind: 'fail', status: 503 }, url);
  const upstream = filtersFor('http://a.default/').find((one) => one.kind === 'externalAuth')?.upstream;
  const endpoints = ['192.0.2.1', '10.42.0.0', '10.42.0.7'].map((address) => ({ addresses: [address] }));
  const services = {
    service: () => null,
    slices: () => [{ addressType: 'IPv4', ports: [{ name: 'web', port: 80 }], endpoints }],
  };
  const view = { services, podRanges: ['10.42.0.0/16'], sources: ['10.42.0.0'], isLost: () => false };
  t.same(
    chooseEndpoints(upstream!, view as unknown as EndpointView).serving.map(({ address }) => address),
    ['10.42.0.7'],
  );
});

t.test('a Secret with an unusable hash closes the route, and is not quoted', async (t) => {
  const slow = (cost: number, count: number) =>
    Array.from({ length: count }, (_, at) => `u${at}:$2y$${cost}$${'hidden'.padEnd(53, 'a')}`).join('\n');
  for (const auth of ['', 'anna:hidden', slow(20, 1), slow(12, 9)]) {
    const { routes, problems } = planRoutes(
      objectsOf([opaqueSecretOf('users', { auth }), ingressOf('shop', { nginx: basic })]),
    );
    t.equal(filtersOf(routes)[0]?.kind, 'fail');
    t.match(problems[0]?.message, /^(?!.*hidden).*htpasswd/);
  }
});
