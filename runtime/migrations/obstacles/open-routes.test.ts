import t from 'tap';
import { planRoutes } from '../../components/ingress/routes/plan-routes.ts';
import {
  bareClass,
  gatewayClass,
  gatewayOf,
  httpRouteOf,
  type IngressParts,
  ingressOf,
  objectsOf,
  ruleOf,
  serviceOf,
  withMetadata,
} from '../../components/ingress/testing/objects.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { StoredSite } from '../migration.ts';
import { openRoutes } from './open-routes.ts';

const folders: Readonly<Record<string, string>> = {
  Ingress: 'ingress',
  IngressClass: 'ingressclasses',
  Service: 'services/specs',
  Gateway: 'gateway.networking.k8s.io/gateways',
  GatewayClass: 'gateway.networking.k8s.io/gatewayclasses',
  HTTPRoute: 'gateway.networking.k8s.io/httproutes',
};

function find(own: readonly ApiObject[], ownClass = bareClass, enabled = true) {
  const all = [...own, ownClass, gatewayClass, serviceOf('a'), serviceOf('b')];
  return openRoutes({
    config: { addons: { ingress: { enabled: !enabled } } } as StoredSite['config'],
    get: async (key) =>
      key.endsWith('addons') ? Buffer.from(JSON.stringify({ 'addons.ingress': { enabled } })) : null,
    objects: async (prefix) => all.filter(({ kind }) => prefix === `/registry/${folders[kind]}/`),
  });
}

const named = async (...given: Parameters<typeof find>) =>
  (await find(...given)).map((text) => /^The \w+ default\/(\w+)/.exec(text)?.[1]);
const at = (path: string, nginx = {}, type = 'Prefix'): IngressParts => ({
  host: 'shop.test',
  paths: [[type, path, 'b']],
  nginx,
});
const office = { 'allowlist-source-range': '192.0.2.0/24' };
const snippet = { 'auth-snippet': 'deny all;' };
const shop = ingressOf('shop');

t.test('openRoutes names each object whose answers depend on the exemption', async (t) => {
  const withTls = ingressOf('tls', { ...at('/tls'), spec: { tls: [{ hosts: ['shop.test'] }] } });
  const demanding = ingressOf('mtls', at('/mtls', { 'auth-tls-secret': 'ca' }));
  const login = [{ type: 'ExtensionRef' }];
  for (const [objects, expected] of [
    [[shop, ingressOf('x', at('/x', snippet))], ['x']],
    [[ingressOf('x', at('/x/*', office, 'ImplementationSpecific'))], ['x']],
    [[shop, ingressOf('x', at('/x', { ...office, canary: 'true' }))], ['x']],
    [[shop, ingressOf('x', at('/', office))], ['x']],
    [[ingressOf('x', at('/x', office)), ingressOf('y', at('/(.*)(.*)', { 'use-regex': 'true' }))], ['x']],
    [
      [shop, ingressOf('x', at('/x', { 'server-snippet': 'deny all;' }))],
      ['x', 'shop'],
    ],
    [[shop, withTls], ['shop']],
    [[shop, demanding], ['shop']],
    [[ingressOf('all', { host: '*.test' }), demanding], ['all']],
    [[ingressOf('x'), gatewayOf(), httpRouteOf('x', [ruleOf('b', '/admin', {}, login)])], ['x']],
  ] as const)
    t.strictSame(await named(objects), expected);
  t.match(await find([shop, withTls]), [/redirect to HTTPS.*Change the object under 0\.5\.0/]);
});

t.test('openRoutes lets the update pass if the exemption changes nothing', async (t) => {
  const password = { 'auth-type': 'basic', 'auth-secret': 'users' };
  for (const objects of [
    [shop, ingressOf('x', at('/x', office))],
    [shop, ingressOf('x', at('/x', password))],
    [ingressOf('x', at('/x', { ...password, 'auth-secret-type': 'auth-map' }))],
    [ingressOf('x', at('/x', { 'auth-tls-secret': 'ca' }))],
    [ingressOf('x', at('/x', { ...office, canary: 'true' }))],
  ])
    t.strictSame(await find(objects), []);
  t.strictSame(await find([ingressOf('x', at('/x', snippet))], bareClass, false), [], 'the addon is off');
});

t.test('an Ingress that was closed in spite of the exemption stays closed, and stops nothing', async (t) => {
  for (const refused of [{ 'backend-protocol': 'AUTO_HTTP' }, { 'proxy-read-timeout': '1h' }]) {
    const ingress = ingressOf('x', at('/x', { ...snippet, ...refused }));
    t.strictSame(await find([ingress]), []);
    t.notOk(planRoutes(objectsOf([ingress, bareClass])).routes.some(({ targets }) => targets[0]?.upstream));
  }
});

t.test('with a list, only unchanged objects on it are exempt', async (t) => {
  const listing = (list: string) =>
    withMetadata(bareClass, { annotations: { 'trivet/served-before': list } });
  const [x, y] = [ingressOf('x', at('/x', snippet)), ingressOf('y', at('/y', snippet))];
  // This is the fingerprint that version 0.5.0 computes for `x`.
  const ofX = listing('ab47a28fd2b977c5');
  t.strictSame(await named([x, y], ofX), ['x']);
  t.strictSame(await named([ingressOf('x', at('/other', snippet))], ofX), []);
  t.strictSame(await named([x, y], listing('')), []);
});
