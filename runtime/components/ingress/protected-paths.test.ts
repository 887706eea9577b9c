/** No request for a protected host and path reaches a pod without that protection. */
import t from 'tap';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { fc } from '../../testing/fast-check.ts';
import { isLongRun } from '../../testing/long-run.ts';
import { routeProblems } from './route-problems.ts';
import { planRoutes } from './routes/plan-routes.ts';
import type { PathMatch, Target } from './routes/route.ts';
import {
  gatewayOf,
  httpRouteOf,
  ingressOf,
  objectsOf,
  opaqueSecretOf,
  pemFor,
  ruleOf,
} from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';
import {
  isRespelled,
  type ModelRequest,
  matchesHost,
  matchesPath,
  routeRequest,
} from './testing/route-model.ts';

t.setTimeout(300_000);

const ranges = { office: '127.0.0.0/8', plant: '192.0.2.0/24' };
const protections = {
  none: {},
  office: { 'allowlist-source-range': ranges.office },
  plant: { 'allowlist-source-range': ranges.plant },
  certificate: { 'auth-tls-secret': 'ca' },
  unknown: { 'auth-snippet': 'deny all;' },
};
const shared = [gatewayOf(), opaqueSecretOf('ca', { 'ca.crt': pemFor('ca') })];

interface Rule {
  /** `**.` is the wildcard of an HTTPRoute. */
  readonly host: string;
  readonly path: PathMatch;
  readonly protection: keyof typeof protections;
}

const ofKind = (kind: PathMatch['kind'], values: string) =>
  values.split(' ').map((value) => ({ kind, value }));
const plainPaths = [...ofKind('prefix', ' /ops /ops/public /api'), ...ofKind('exact', '/ops /api/key')];
const ingressPaths = [
  ...plainPaths,
  ...ofKind('start', '/op /ops /ops/'),
  ...ofKind(
    'regexStart',
    '/?(.*) /(.*)(.*)(.*) /ops(/|$)(.*) /(ops|api) /.*/key /ops/public/(.*) /OPS /(ops/public/.*) /(?!api)(.*)',
  ),
];
const rulesOf = (hosts: string[], paths: PathMatch[], names: Rule['protection'][]) =>
  fc.record({
    host: fc.constantFrom(...hosts),
    path: fc.constantFrom(...paths),
    protection: fc.constantFrom(...names),
  });
const ingressRules = rulesOf(['a.w.test', 'a.w.test', '*.w.test', ''], ingressPaths, [
  'none',
  'none',
  'none',
  'office',
  'office',
  'plant',
  'plant',
  'certificate',
  'unknown',
]);
const httpRules = rulesOf(
  ['a.w.test', '**.w.test'],
  [...plainPaths, ...ofKind('regex', '/.* /[a-z]+/key')],
  ['none'],
);
const tables = fc.array(fc.oneof(ingressRules, ingressRules, httpRules), { minLength: 2, maxLength: 7 });

const paths = ['/', '/x', '/op', '/ops', '/opsx', '/OPS', '/api', '/ops/public'].flatMap((start) =>
  start === '/' ? start : ['', '/', '/x', '/key'].map((end) => start + end),
);
const requests = ['a.w.test', 'b.w.test', 'c.b.w.test', 'other.test'].flatMap((host) =>
  paths.map((path) => ({ host, path })),
);

/** The pod learns the object's name from the header `host`. */
function objectOf({ host, path: { kind, value }, protection }: Rule, index: number): ApiObject {
  const name = `rule${index}`;
  if (kind === 'regex' || host.startsWith('**')) {
    const type = { regex: 'RegularExpression', exact: 'Exact' }[kind as string] ?? 'PathPrefix';
    const filter = { type: 'URLRewrite', urlRewrite: { hostname: name } };
    const rule = ruleOf('a', '', { path: { type, value: value || '/' } }, [filter]);
    return httpRouteOf(name, [rule], { hostnames: [host.replace('**', '*')] });
  }
  const type = { prefix: 'Prefix', exact: 'Exact' }[kind as string] ?? 'ImplementationSpecific';
  const nginx = {
    ...protections[protection],
    'use-regex': String(kind === 'regexStart'),
    'upstream-vhost': name,
  };
  return ingressOf(name, { host, paths: [[type, value || '/', 'a']], nginx });
}

const objectsFor = (rules: readonly Rule[]) => [...shared, ...rules.map(objectOf)];

function has({ filters }: Target, protection: Rule['protection']): boolean {
  return filters.some((one) =>
    one.kind === 'allow'
      ? one.ranges[0] === ranges[protection as 'office']
      : one.kind === 'clientCertificate' && protection === 'certificate',
  );
}

/** Judges by the requests that both rules match, and not by their texts as the planner does. */
function isException(winner: Rule, rule: Rule): boolean {
  const precision = ({ host }: Rule) => host.replaceAll('*', '').length;
  if (precision(winner) !== precision(rule)) return precision(winner) > precision(rule);
  const [inner = [], outer = []] = [winner, rule].map((one) =>
    paths.filter((path) => path === path.toLowerCase() && matchesPath(one.path, path)),
  );
  return inner.length < outer.length && inner.every((path) => outer.includes(path));
}

function findLeak(rules: readonly Rule[]): ModelRequest | undefined {
  const { routes } = planRoutes(objectsOf(objectsFor(rules)));
  return requests.find((request) => {
    const found = routeRequest(routes, request);
    if (!found?.target.upstream) return false;
    const winner = rules[Number(found.route.owner.metadata.name?.slice(4))]!;
    // An exception may have a protection of its own, which then counts for all routes that have it too.
    const passed = rules.filter(
      (one) =>
        one === winner ||
        (one.protection !== 'certificate' &&
          has(found.target, one.protection) &&
          matchesHost(one.host, request.host) &&
          matchesPath(one.path, request.path)),
    );
    return rules.some((rule) => {
      const { host, path, protection } = rule;
      if (protection === 'none' || !matchesHost(host, request.host) || has(found.target, protection))
        return false;
      if (protection === 'certificate' && host === request.host) return true;
      return matchesPath(path, request.path) && !passed.some((one) => isException(one, rule));
    });
  });
}

t.test('only a narrower route takes a request from a protected one', async (t) => {
  const isTight = (rules: readonly Rule[]) => {
    const leak = findLeak(rules);
    if (leak) throw new Error(`${leak.host}${leak.path} reaches a pod without its protection`);
  };
  await fc.assert(fc.property(tables, isTight), { numRuns: isLongRun ? 2_000 : 200 });
  t.pass();
});

t.test('HAProxy routes as the model does', async (t) => {
  const { serve, get } = await openProxy(t);
  const seen = new Set<number>();
  // Each table gets a domain of its own, so that few reloads are needed. One has the rules without a host.
  for (const batch of await fc.sample(fc.array(tables, { minLength: 10, maxLength: 10 }), { numRuns: 2 })) {
    const inDomain = (host: string, at: number) => host.replace('.w.', `.w${at}.`);
    const rules = batch.flatMap((table, at) =>
      table.filter(({ host }) => host || at === 0).map((one) => ({ ...one, host: inDomain(one.host, at) })),
    );
    const { routes } = await serve(objectsFor(rules));
    const differences: string[] = [];
    const compare = async ({ host, path }: ModelRequest): Promise<void> => {
      const found = routeRequest(routes, { host, path });
      const isRefused = found && (has(found.target, 'plant') || has(found.target, 'certificate'));
      const served = found?.target.upstream ? found.route.owner.metadata.name : 503;
      const answer = isRefused ? 403 : served;
      const expected = found === null ? 404 : isRespelled(found.target, { host, path }) ? 307 : answer;
      const { status, sent } = await get(host + path);
      seen.add(status);
      if ((sent?.host ?? status) !== expected)
        differences.push(`${host}${path}: ${status} ${sent?.host}, not ${expected}`);
    };
    for (const at of batch.keys())
      await Promise.all(requests.map(({ host, path }) => compare({ host: inDomain(host, at), path })));
    t.strictSame(differences, []);
  }
  t.ok([200, 403, 503].every((status) => seen.has(status)));
});

const at = (value: string, protection: Rule['protection'], host = 'a.test'): Rule => ({
  host,
  path: { kind: /[(*]/.test(value) ? 'regexStart' : 'prefix', value },
  protection,
});

t.test('an open pattern leaves a protected path alone, and exceptions stay open', async (t) => {
  const { serve, get } = await openProxy(t);
  const plan = await serve(
    objectsFor([
      at('/?(.*)', 'none'),
      at('/ops', 'plant'),
      at('/ops/public', 'none'),
      at('/a:b', 'plant'),
      at('', 'plant', 'b.test'),
      at('/(login|static)', 'none', 'b.test'),
      at('/(api|ops)', 'plant', 'c.test'),
      at('/api/health/live', 'none', 'c.test'),
      at('/.*/download', 'office', 'd.test'),
      at('/ops', 'plant', 'd.test'),
    ]),
  );
  for (const [status, urls] of [
    [200, 'a.test/ a.test/ops/public b.test/login c.test/api/health/live d.test/a/download'],
    [403, 'a.test/ops a.test//%6Fps/x a.test/a%3ab b.test/ c.test/api d.test/ops'],
    [503, 'd.test/ops/download'],
  ] as const)
    for (const url of urls.split(' ')) t.equal((await get(url)).status, status, url);
  t.match(plan.problems.map(({ message }) => message).join(), /rule1 protects a\.test\/ops/);
  t.strictSame(
    routeProblems(plan, () => true),
    [],
    'an update is not rolled back for this',
  );
});

t.test('no other spelling of a protected path reaches the pod of an open route', async (t) => {
  const { serve, get } = await openProxy(t);
  const of = (kind: PathMatch['kind'], value: string): Rule => ({
    ...at('', 'plant'),
    path: { kind, value },
  });
  const groups = [
    [at('', 'none'), at('/admin', 'plant'), at('/admin/public', 'none'), at('/admin/public/keys', 'plant')],
    [of('exact', '/metrics'), of('start', '/tools/'), of('start', '/.git'), at('/%C3%BCber', 'plant')],
    [at('', 'none', 'b.test'), at('/ops(/|$)(.*)', 'plant', 'b.test'), at('/(v1)/key$', 'plant', 'b.test')],
    [at('', 'none', ''), at('/admin', 'plant', 'c.test')],
  ];
  await serve(objectsFor(groups.flat()));
  const ambiguous =
    `/admin;x /admin;x/users /ADMIN%3Bx /admin. /admin%2e%20/x /admin%09 /admin%00.css /admin%3F
    /admin::$DATA /admin%5Cx /admin\\x /%2561dmin /x/..%252Fadmin /x/..%20/admin /x/..;/admin /;x/admin /admin%23
    /%20/admin /adm%C4%B1n /metric%C5%BF /metrics;x /tools;x/a /%C3%9Cber /admin/public/keys;x`.split(/\s+/);
  const open =
    '/ /administration /admin.css /Shop;id=1/a. /100%25 /a%252Fb /admin/public/X /metrics/x /toolset';
  for (const [status, urls] of [
    [
      400,
      [...ambiguous.map((path) => `a.test${path}`), 'b.test/OPS;x/a', 'b.test/v1/key/', 'c.test/admin;x'],
    ],
    [
      403,
      ['/%61dmin', '//admin', '/x/../admin', '/./admin', '/x/%2e%2e/admin'].map((path) => `a.test${path}`),
    ],
    [200, [...open.split(' ').map((path) => `a.test${path}`), 'b.test/opsx', 'd.test/ADMIN']],
  ] as const)
    for (const url of urls) t.equal((await get(url)).status, status, url);
  for (const [path, location] of [
    ['/ADMIN', '/admin'],
    ['/%41dmin/Users?Name=A', '/admin/Users?Name=A'],
    ['/admin/public/KEYS', '/admin/public/keys'],
    ['/metrics/?a', '/metrics?a'],
    ['/tools', '/tools/'],
    ['/.GIT/config', '/.git/config'],
  ] as const) {
    const { status, headers } = await get(`a.test${path}`);
    t.strictSame([status, headers.location], [307, location], path);
    t.equal((await get(`a.test${location}`)).status, 403);
  }
});

t.test('an older route does not take the path of one that demands more of a certificate', async (t) => {
  const nginx = { ...protections.certificate, 'auth-tls-match-cn': 'CN=admin' };
  const { routes } = planRoutes(
    objectsOf([...objectsFor([at('', 'certificate')]), ingressOf('strict', { host: 'a.test', nginx })]),
  );
  t.notOk(routeRequest(routes, { host: 'a.test', path: '/' })?.target.upstream);
});

t.test('a path that exhausts a protected pattern does not fall to an open route', async (t) => {
  const { serve, get } = await openProxy(t);
  await serve(objectsFor([at('', 'none'), at('/.*/.*/.*/(key|lock)', 'plant')]));
  t.equal((await get('a.test/a/b/c/key')).status, 403);
  t.equal((await get('a.test/a/b/c')).status, 200);
  t.equal((await get(`a.test/a/b/c/key${'/a'.repeat(2_000)}`)).status, 503);
});

t.test('a protected route that HAProxy refuses does not stop the routes beside it', async (t) => {
  const { serve, get } = await openProxy(t);
  const invalid = '([\\w-.]+)';
  const nginx = { ...protections.certificate, 'auth-tls-match-cn': invalid };
  await serve([
    ...objectsFor([at('/(.*)(.*)(.*)(.*)(.*)', 'none'), at(`/ops${invalid}`, 'plant'), at('', 'none', '')]),
    ingressOf('till', { nginx, paths: [] }),
  ]);
  const answers = await Promise.all(
    ['a.test/', 'b.test/', 'a.test/ops', 'till.test/'].map((url) => get(url)),
  );
  t.strictSame(
    answers.map(({ status, sent }) => sent?.host ?? status),
    ['rule0', 'rule2', 503, 503],
  );
});

t.test('routes that multiply are refused, and do not grow the table', async (t) => {
  const many = (name: string, start: string, parts: object) =>
    ingressOf(name, {
      paths: Array.from({ length: 300 }, (_, n) => ['Prefix', `${start}${n}`, 'a']),
      ...parts,
    });
  const { routes, problems } = planRoutes(
    objectsOf([
      ...shared,
      many('open', '/(.*)/long', { host: '', nginx: { 'use-regex': 'true' } }),
      many('closed', '/', { host: '', nginx: protections.plant }),
      ingressOf('tills', {
        nginx: protections.certificate,
        spec: { rules: Array.from({ length: 300 }, (_, n) => ({ host: `till${n}.test` })) },
      }),
    ]),
  );
  t.ok(routes.reduce((sum, { yieldsTo = [] }) => sum + 1 + yieldsTo.length, 0) < 30_000);
  t.equal(
    new Set(problems.filter(({ reason }) => reason === 'TooManyOverlaps').map(({ about }) => about)).size,
    2,
  );
  t.notOk(routeRequest(routes, { host: 'till299.test', path: '/a/long1' })?.target.upstream);
});
