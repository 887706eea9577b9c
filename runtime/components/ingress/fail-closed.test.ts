/** No open route answers for a protected one, unless the user accepts that. */
import t from 'tap';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { routeProblems } from './route-problems.ts';
import { nginxPrefix } from './routes/annotations.ts';
import { planRoutes } from './routes/plan-routes.ts';
import { acceptAnnotation } from './routes/protections.ts';
import {
  bareClass,
  gatewayOf,
  httpRouteOf,
  type IngressParts,
  ingressOf,
  objectsOf,
  ruleOf,
  withMetadata,
} from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';
import { routeRequest } from './testing/route-model.ts';

const middlewares = 'traefik.ingress.kubernetes.io/router.middlewares';
const planOf = (annotations: object, ...others: ApiObject[]) =>
  planRoutes(objectsOf([withMetadata(ingressOf('shop'), { annotations }), ...others]));
const isServed = (annotations: object, ...others: ApiObject[]) =>
  planOf(annotations, ...others).routes.some(({ targets }) => targets[0]?.upstream);

t.test('an Ingress with the protection of another controller answers 503', async (t) => {
  for (const [name, value] of Object.entries({
    [middlewares]: 'default-login@kubernetescrd',
    'traefik.ingress.kubernetes.io/router.entrypoints': 'web,internal',
    'traefik.ingress.kubernetes.io/router.tls.options': 'mtls',
    'ingress.kubernetes.io/whitelist-source-range': '192.0.2.0/24',
    'haproxy.org/auth-type': 'basic-auth',
    'haproxy.org/allow-list': '192.0.2.0/24',
    'nginx.org/basic-auth-secret': 'users',
    'haproxy-ingress.github.io/auth-secret': 'users',
    'konghq.com/plugins': 'login',
    [`${nginxPrefix}server-snippet`]: 'location /admin { deny all; }',
    [`${nginxPrefix}configuration-snippet`]: 'add_header a b#c; deny all;',
    [`${nginxPrefix}auth-tls-verify-client`]: 'on',
  })) {
    t.notOk(isServed({ [name]: value, [acceptAnnotation]: 'true' }), name);
    t.ok(isServed({ [name]: value, [acceptAnnotation]: `other, ${name}` }), 'unless the user accepts it');
    t.match(
      routeProblems(planOf({ [name]: value }, bareClass), () => true),
      [{ code: 'RouteBroken', severity: 'critical' }],
    );
  }
  t.notOk(isServed({ [`${nginxPrefix}allowlist-source-range`]: '' }));
});

t.test('an exemption from a rate limit is no protection', async (t) => {
  for (const name of [
    `${nginxPrefix}limit-whitelist`,
    `${nginxPrefix}limit-allowlist`,
    `${nginxPrefix}global-rate-limit-ignored-cidrs`,
    'haproxy.org/rate-limit-whitelist',
  ]) {
    t.ok(isServed({ [name]: '192.0.2.0/24' }), name);
    t.has(planOf({ [name]: '192.0.2.0/24' }).problems, [{ reason: 'UnknownAnnotation' }]);
  }
  t.ok(isServed({ 'haproxy.org/cors-allow-methods': 'GET' }));
});

t.test('a wildcard does not answer for a host that a server-snippet has closed', async (t) => {
  const nginx = { 'server-snippet': 'deny all;' };
  const { routes } = planRoutes(
    objectsOf([
      ingressOf('shop', { nginx, paths: [['Prefix', '/api', 'b']] }),
      ingressOf('all', { host: '*.test' }),
    ]),
  );
  t.notOk(routeRequest(routes, { host: 'shop.test', path: '/' })?.target.upstream);
  t.ok(routeRequest(routes, { host: 'other.test', path: '/' })?.target.upstream);
});

t.test('invalid tuning only warns, but does not lift a protection', async (t) => {
  for (const [name, value, warnings] of [
    ['proxy-read-timeout', '1h', 1],
    ['proxy-body-size', '100Mi', 1],
    ['ssl-redirect', '', 1],
    ['rewrite-target', '', 1],
    ['backend-protocol', 'AUTO_HTTP', 0],
    ['upstream-vhost', '$service_name.$namespace.svc', 0],
  ] as const) {
    const annotations = { [nginxPrefix + name]: value };
    t.ok(isServed(annotations), name);
    t.equal(planOf(annotations).problems.length, warnings);
    t.strictSame(
      routeProblems(planOf(annotations), () => true),
      [],
    );
    t.notOk(isServed({ ...annotations, [middlewares]: 'login' }, bareClass));
  }
  t.ok(
    isServed({
      'traefik.ingress.kubernetes.io/router.entrypoints': 'web, websecure',
      [`${nginxPrefix}configuration-snippet`]:
        '# deny\nmore_set_headers "Policy: a; b";\nproxy_set_header Upgrade $http_upgrade;',
    }),
  );
});

t.test('no other route answers for a protected one that is not served', async (t) => {
  const { serve, get } = await openProxy(t);
  const list = { 'allowlist-source-range': '192.0.2.0/24' };
  const at = (path: string, nginx = {}): IngressParts => ({
    paths: [['ImplementationSpecific', path, 'b']],
    nginx: { ...list, ...nginx },
  });
  const isRegex = { 'use-regex': 'true' };
  const cases: Record<string, IngressParts> = {
    haproxy: at('/admin/[\\w-.]+', isRegex),
    script: at('/admin/.*+', isRegex),
    pattern: at('/admin/*'),
    canary: at('/admin', { canary: 'true' }),
    class: { ...at('/admin'), spec: { ingressClassName: 'public' } },
    weaker: at('/admin'),
    conflict: { paths: [['Prefix', '/admin', 'b']], nginx: list },
  };
  const login = [{ type: 'ExtensionRef' }];
  const objects = [
    ...[...Object.keys(cases), 'gateway', 'section'].map((name) => ingressOf(name)),
    ...Object.entries(cases).map(([name, parts]) =>
      ingressOf(`z-${name}`, { host: `${name}.test`, ...parts }),
    ),
    ingressOf('older', { host: 'conflict.test', paths: [['Prefix', '/admin', 'a']] }),
    ingressOf('lax', {
      host: 'weaker.test',
      paths: [['ImplementationSpecific', '/admin', 'a']],
      nginx: { 'denylist-source-range': '198.51.100.1' },
    }),
    gatewayOf(),
    httpRouteOf('gateway', [ruleOf('b', '/admin', {}, login)]),
    httpRouteOf('section', [ruleOf('b', '/admin', {}, login)], {
      parentRefs: [{ name: 'door', sectionName: 'wrong' }],
    }),
  ];
  const statuses = {
    ...Object.fromEntries(Object.keys(cases).map((name) => [name, 503])),
    gateway: 500,
    section: 500,
  };
  const { problems } = await serve(objects);
  t.match(
    problems.find(({ reason }) => reason === 'UnknownClass')?.message,
    /"public" does not exist; name the class trivet/,
  );
  for (const [name, status] of Object.entries(statuses)) {
    const answers = await Promise.all(
      [
        '/admin/x',
        '//%61dmin/x',
        '/x/..%2Fadmin/x',
        '/x/..;/admin/x',
        '/;a/admin/x',
        '/;jsessionid=a',
        '/',
      ].map((path) => get(`${name}.test${path}`)),
    );
    t.same(
      answers.map((one) => one.status),
      [status, status, 400, 400, 400, 200, 200],
      name,
    );
  }
});

t.test('a protected path with special characters is protected in each encoding', async (t) => {
  const { serve, get } = await openProxy(t);
  await serve([
    ingressOf('shop'),
    ingressOf('admin', {
      host: 'shop.test',
      paths: [['Prefix', '/ü:%7E', 'b']],
      nginx: { 'denylist-source-range': '127.0.0.1' },
    }),
  ]);
  for (const path of ['/%C3%BC:~', '/%c3%bc%3a%7e/x'])
    t.has(await get(`shop.test${path}`), { status: 403 }, path);
  t.has(
    await get('shop.test/%61//b?%7E'),
    { url: '/a/b?%7E' },
    'the open route passes the path on that was matched',
  );
});

t.test('what one Ingress demands of its host applies to the others', async (t) => {
  const api = ingressOf('api', { host: 'shop.test', paths: [['Prefix', '/api', 'b']] });
  const targetOf = (...others: ApiObject[]) =>
    planRoutes(objectsOf([api, ...others])).routes.find(
      ({ match }) => match.path.value === '/api' && match.scheme === 'http',
    )!.targets[0]!;
  const snippet = ingressOf('shop', { nginx: { 'server-snippet': 'location /api/admin { deny all; }' } });
  t.notOk(targetOf(snippet).upstream);
  t.notOk(targetOf(snippet, bareClass).upstream);
  const plain = ingressOf('shop');
  const secured = { ...plain, spec: { ...(plain.spec as object), tls: [{ hosts: ['shop.test'] }] } };
  t.same(targetOf(secured).filters, [{ kind: 'requireHttps' }]);
  t.same(targetOf(secured, bareClass).filters, [{ kind: 'requireHttps' }]);
});
