/** Users' text must reach HAProxy only as data. */
import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { empty } from '../../../testing/empty.ts';
import { fc } from '../../../testing/fast-check.ts';
import { planRoutes } from '../routes/plan-routes.ts';
import { type RoutingTable, schemes } from '../routes/route.ts';
import {
  gatewayOf,
  httpRouteOf,
  ingressOf,
  objectOf,
  objectsOf,
  opaqueSecretOf,
  pemFor,
  ruleOf,
} from '../testing/objects.ts';
import { openProxy, openUnit, settings } from '../testing/open-proxy.ts';
import { tableObjects } from '../testing/request-table.ts';
import { ProxyFiles } from './files.ts';
import { planConfig } from './plan-config.ts';
import { checkConfig } from './program.ts';
import { configText } from './servers.ts';

const pieces = [
  '"',
  "'",
  '\\',
  '#',
  '%[src]',
  '%',
  '$HOME',
  '}',
  '{',
  ')',
  ',',
  '-f',
  '--',
  'if',
  '||',
  'a  b',
  '+',
  '\\1',
  ';',
];
const nginx = {
  'rewrite-target': '/x/$1',
  'upstream-vhost': 'inner',
  'app-root': '/app',
  'allowlist-source-range': '192.0.2.0/24',
  'proxy-body-size': '1',
  'proxy-read-timeout': '1',
  'backend-protocol': 'HTTPS',
  affinity: 'cookie',
  'session-cookie-name': 'id',
  'session-cookie-max-age': '1',
  'session-cookie-path': '/x',
  'session-cookie-domain': 'a.test',
  'enable-cors': 'true',
  'cors-allow-origin': 'https://a.test',
  'cors-allow-headers': 'x',
};
const samples = [
  ...tableObjects.filter(({ kind }) => kind !== 'Secret'),
  ingressOf('annotated', { nginx, paths: [['ImplementationSpecific', '/(.*)', 'a']] }),
  ingressOf('login', {
    nginx: {
      'auth-secret': 'access',
      'auth-realm': 'x',
      'auth-url': 'http://a.default.svc/x?y',
      'auth-signin': 'https://$host/x',
      'auth-response-headers': 'x',
      'auth-tls-secret': 'access',
      'auth-tls-match-cn': 'x',
      'auth-tls-error-page': 'https://a.test/',
    },
  }),
  ingressOf('moved', {
    nginx: { 'permanent-redirect': 'https://a.test/', 'permanent-redirect-code': '308' },
  }),
  objectOf('v1', 'ConfigMap', 'challenges', { data: { token: 'answer' } }),
];
const surroundings = [
  ...tableObjects.filter(({ kind }) => kind === 'Secret' || kind === 'Gateway'),
  opaqueSecretOf('access', { auth: 'a:{PLAIN}b', 'ca.crt': pemFor('ca') }),
];

/** Returns one copy for each text or number in the value, in which only that one is changed. */
function variantsOf<Value>(value: Value, change: (old: string) => string): Value[] {
  if (typeof value !== 'object' || value === null) return [change(String(value)) as Value];
  return Object.entries(value).flatMap(([key, part]) =>
    variantsOf(part, change).map((variant) =>
      Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: variant }),
    ),
  );
}

/** Joins the plans for all variants of all samples. */
function tableWith(change: (old: string) => string): RoutingTable {
  const planOf = (one: ApiObject) => planRoutes(objectsOf([one, ...surroundings]));
  const plans = samples.flatMap((sample) => variantsOf(sample, change).map(planOf));
  const distinct = <Item>(items: Item[]) => [
    ...new Map(items.map((item) => [JSON.stringify({ ...item, owner: null }), item])).values(),
  ];
  return {
    routes: distinct(plans.flatMap(({ routes }) => routes)),
    certificates: distinct(plans.flatMap(({ certificates }) => certificates)),
    challenges: plans.flatMap(({ challenges }) => challenges),
  };
}

t.test('HAProxy accepts the plan with any text in any field, and the text forms no word', async (t) => {
  const { host } = await openUnit(t);
  const files = new ProxyFiles(host.directory);
  const options = { ...host, ...settings, schemes, fallbackPem: await files.prepare(host.selfSigned) };
  const texts = fc.string({
    unit: fc.constantFrom(...pieces, '\n', '\0', 'ü', '\ud800', ' INJECTED '),
    maxLength: 3,
  });
  const property = fc.property(texts, fc.boolean(), async (text, appends) => {
    const config = planConfig(
      tableWith((old) => (appends ? old + text : text)),
      options,
    );
    const written = configText(config, () => ({
      serving: [{ address: 'fd00::1', port: 80, source: 'fd00:0:0:0:0:0:0:0' }],
      lost: [],
    }));
    if (/\sINJECTED/.test([written, ...config.files.values()].join())) throw new Error('the text is a word');
    const complaint = await checkConfig(host.program, files.write('candidate.cfg', config, written));
    // Only HAProxy knows all rules of its regular expressions. proxy.test.ts shows what happens then.
    if (complaint !== null && !/regex '/.test(complaint)) throw new Error(complaint);
  });
  const examples: [string, boolean][] = [
    ['\n INJECTED', true],
    [' INJECTED', true],
    ['if', false],
    ['-f', false],
    ['', false],
    ['0', false],
  ];
  await fc.assert(property, {
    numRuns: 20,
    examples,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  });
  t.pass();
});

t.test('special characters are matched and sent unchanged', async (t) => {
  const { serve, get } = await openProxy(t);
  const rules = pieces.map((value) => {
    const set = [{ name: 'x-out', value }];
    return ruleOf('a', '/', { headers: [{ name: 'x-in', value }] }, [
      { type: 'RequestHeaderModifier', requestHeaderModifier: { set } },
    ]);
  });
  const { problems } = await serve([
    gatewayOf(),
    httpRouteOf('shop', rules),
    ingressOf('odd', { paths: [['Exact', "/a b/ü'$x", 'b']] }),
  ]);
  t.match(problems, empty);
  for (const value of pieces)
    t.has(await get('shop.test/', { headers: { 'x-in': value } }), { sent: { 'x-out': value } }, value);
  t.has(await get('shop.test/'), { status: 404 });
  t.has(await get("odd.test/a%20b/%C3%BC'$x"), { name: 'b' });
});
