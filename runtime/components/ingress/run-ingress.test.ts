/** The addon between a real API server and a real HAProxy. */

import t from 'tap';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { furtherResources } from '../../kubernetes/node/local-copy/further-resources.ts';
import { LocalCopy } from '../../kubernetes/node/local-copy/local-copy.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import { empty } from '../../testing/empty.ts';
import { until } from '../../testing/until.ts';
import { followRoutes } from './follow-routes.ts';
import { cleanUp } from './status/clean-up.ts';
import { serviceRef } from './status/own-objects.ts';
import {
  bareClass,
  gatewayClass,
  gatewayOf,
  httpRouteOf,
  ingressOf,
  objectOf,
  opaqueSecretOf,
  ruleOf,
  serviceOf,
  withMetadata,
} from './testing/objects.ts';
import { openAddon } from './testing/open-addon.ts';
import { refOf } from './testing/open-api.ts';

function untilType(client: ApiClient, type: string) {
  return until(`the Service has the type ${type}`, async () => {
    const service = await client.get(serviceRef);
    return service.spec?.type === type && service;
  });
}

t.test('the addon serves an Ingress, and reports its address and its problems', async (t) => {
  const { create, client, addon, node, get, untilStatus } = await openAddon(t);
  const shop = ingressOf('shop', {
    nginx: { 'server-snippet': 'gzip on;' },
    spec: { ingressClassName: undefined },
  });
  await create(shop);
  t.same(await untilStatus(shop, /ip/), { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } });
  await create(serviceOf('a'));
  t.equal(await until('the new Service is used', async () => (await get('shop.test/')).from), '127.0.1.0');
  t.match(addon.details(), [/192.0.2.1$/, /Starting on old/, /Ingress default\/shop: .*server-snippet/]);
  const event = await until('an event', async () =>
    (await client.list({ ...resources.events, namespace: 'default' })).items.find(
      ({ reason }) => reason === 'UnknownAnnotation',
    ),
  );
  t.has(event, { type: 'Warning', involvedObject: { kind: 'Ingress', name: 'shop' } });

  node.configure({ addons: { 'load-balancer': { enabled: true }, ingress: { address: '192.0.2.200' } } });
  const service = await untilType(client, 'LoadBalancer');
  t.equal(service.spec?.loadBalancerIP, '192.0.2.200');
  await client.update(
    resources.services,
    { ...service, status: { loadBalancer: { ingress: [{ ip: '192.0.2.200' }] } } },
    'status',
  );
  await untilStatus(shop, /192.0.2.200/);

  const containers = [{ name: 'web', image: 'web', ports: [{ containerPort: 80, hostPort: 80 }] }];
  await create(objectOf('v1', 'Pod', 'web', { spec: { containers } }));
  t.match(await until('the conflict is reported', addon.waitsFor), /port 80 .* the pod default\/web/);
  t.has(await get('https://shop.test/'), { name: 'a' });
});

t.test('the addon serves Gateway API once it is defined, and cleans up', async (t) => {
  const opened = await openAddon(t);
  const { create, client, addon, get, untilStatus } = opened;
  await until('HAProxy runs', () => addon.waitsFor() === null);
  await opened.defineGatewayApi();
  const [gateway, route] = [gatewayOf(), httpRouteOf('shop', [ruleOf('a', '/'), ruleOf('missing', '/x')])];
  await create(serviceOf('a'), gateway, route);
  await until('the route is served', async () => (await get('shop.test/')).name);
  t.match(JSON.stringify(await untilStatus(gatewayClass, /True/)), '"supportedFeatures":[{"name":"Gateway"}');
  t.has(await untilStatus(gateway, /"attachedRoutes":1/), {
    addresses: [{ value: '192.0.2.1' }],
    conditions: [{ status: 'True' }, { status: 'True' }],
  });
  t.has(await untilStatus(route, /Accepted/), {
    parents: [{ conditions: [{ status: 'True' }, { reason: 'BackendNotFound' }] }],
  });
  await opened.stop();
  await cleanUp(opened);
  await cleanUp(opened);
  t.match(await client.get(refOf(route)), { status: { parents: empty } });
  t.match(await client.get(refOf(gateway)), { status: { addresses: empty } });
  t.equal(await client.find(refOf(gatewayClass)), null);
});

const withMiddleware = (name: string, value = 'login') =>
  withMetadata(ingressOf(name), {
    annotations: { 'traefik.ingress.kubernetes.io/router.middlewares': value },
  });

t.test('a new cluster refuses a protection that it cannot apply', async (t) => {
  const { get, untilStatus, settledProblems } = await openAddon(t, [serviceOf('a'), withMiddleware('shop')]);
  await untilStatus(ingressOf('shop'), /ip/);
  t.has(await get('shop.test/'), { status: 503 });
  t.match(await settledProblems(), [{ code: 'RouteBroken', advice: /ignore-protections/ }]);
});

t.test('protections stay in force, also without a quorum', async (t) => {
  const opened = await openAddon(t, [bareClass, serviceOf('a'), withMiddleware('old')]);
  const { create, client, settledProblems, get, copy } = opened;
  const answers = (host: string, code: number) =>
    until(`${host} answers ${code}`, async () => (await get(`${host}.test/`)).status === code);
  await create(ingressOf('login', { nginx: { 'auth-secret': 'users' } }));
  for (const host of ['old', 'login']) await answers(host, 503);
  await create(...['unrelated', 'users'].map((name) => opaqueSecretOf(name, { auth: 'anna:{PLAIN}right' })));
  await answers('login', 401);
  t.match(await settledProblems(), [{ key: 'RouteBroken/Ingress default/old' }]);
  t.notMatch([...copy.records.keys()].join(), 'unrelated');

  const saved = new LocalCopy(new Map(JSON.parse(JSON.stringify([...copy.records]))));
  saved.use();
  const quorum = { isLost: true, listen: () => {} };
  const silent = { ...client, list: () => new Promise<never>(() => {}) };
  const services = {
    synced: Promise.resolve(),
    listen: () => {},
    keys: () => [],
    service: () => serviceOf('a'),
  };
  const network = {
    ...furtherResources({ ...opened, client: silent, copy: saved, quorum }),
    quorum,
    services,
  };
  const restarted = followRoutes(
    network as unknown as NodeNetwork,
    { ...opened, guard: (listener) => listener },
    () => {},
  );
  const { routes } = (await until('the local copy is read', restarted.current)).plan;
  t.same(
    new Set(routes.filter(({ targets }) => targets[0]?.upstream).map(({ match }) => match.host)),
    new Set(['login.test']),
  );
});

t.test('the addon keeps its Services, and reports a policy for another controller', async (t) => {
  const { create, client, addon, node, get, defineGatewayApi, untilStatus } = await openAddon(t);
  const patch = (ref: typeof serviceRef | ReturnType<typeof refOf>, spec: object) =>
    client.patch(ref, { kind: 'merge', body: { spec } });
  const balance = (enabled: boolean): void => {
    node.configure({ addons: { 'load-balancer': { enabled } } });
  };
  await defineGatewayApi();
  await create(serviceOf('a'), ingressOf('shop'), gatewayOf());
  const { spec } = await untilType(client, 'ClusterIP');
  balance(true);
  await untilType(client, 'LoadBalancer');
  await patch(serviceRef, { loadBalancerSourceRanges: ['192.0.2.0/24'] });
  const from = (localAddress: string) =>
    get('shop.test/', { localAddress }).then(
      ({ name }) => name,
      () => 'closed',
    );
  await until(
    'only pods pass',
    async () => (await from('127.0.5.5')) === 'a' && (await from('127.9.0.1')) === 'closed',
  );
  balance(false);

  const countServices = async () =>
    (await client.list({ ...resources.services, namespace: 'kube-system' })).items.length;
  await patch(refOf(gatewayOf()), { addresses: [{ type: 'IPAddress' }] });
  await untilStatus(gatewayOf(), /trivet enable load-balancer/);
  t.equal(await countServices(), 2);
  await client.remove(refOf(gatewayOf()));
  await until('the Gateway’s Service is removed', async () => (await countServices()) === 1);
  t.equal(await from('127.9.0.1'), 'closed', 'the ranges outlast the load balancer');
  await patch(serviceRef, { loadBalancerSourceRanges: null });
  t.equal((await untilType(client, 'ClusterIP')).spec?.clusterIP, spec?.clusterIP);

  const policyFor = (name: string) =>
    objectOf('networking.k8s.io/v1', 'NetworkPolicy', name, {
      spec: {
        podSelector: {},
        ingress: [
          { from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } }] },
        ],
      },
    });
  const problem = () => addon.problems().find(({ code }) => code === 'PolicyOmitsIngress');
  await create(policyFor('ingress-nginx'));
  t.match(await until('the policy is reported', problem), { isHealth: false, advice: /trivet-ingress/ });
  await create(policyFor('kube-system'));
  await until('the problem ends', () => problem() === undefined);
});

t.test('disabling keeps the objects that restrict access', async (t) => {
  const opened = await openAddon(t);
  const { client, node } = opened;
  await opened.defineGatewayApi();
  node.configure({ addons: { 'load-balancer': { enabled: true } } });
  await untilType(client, 'LoadBalancer');
  await opened.untilStatus(gatewayClass, /True/);
  await opened.stop();
  const restrictions = [
    [serviceRef, { spec: { loadBalancerSourceRanges: ['192.0.2.0/24'] } }],
    [refOf(gatewayClass), { metadata: { annotations: { 'trivet/addresses': 'separate' } } }],
  ] as const;
  for (const [ref, body] of restrictions) await client.patch(ref, { kind: 'merge', body });
  await cleanUp(opened);
  for (const [ref, body] of restrictions) t.has(await client.get(ref), body);
});
