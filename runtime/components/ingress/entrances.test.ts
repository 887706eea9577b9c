/** Source ranges and the addresses of Gateways, with a real HAProxy on several loopback addresses. */

import t from 'tap';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { ingressService } from '../ingress-api/classes.ts';
import { withStatus } from '../load-balancer/own-services.ts';
import { Haproxy } from './haproxy/proxy.ts';
import { planRoutes } from './routes/plan-routes.ts';
import { planServices } from './status/own-services.ts';
import {
  gatewayOf,
  httpListener,
  httpRouteOf,
  ingressOf,
  objectOf,
  objectsOf,
  ruleOf,
  withMetadata,
} from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';

const [shared, address, friend, stranger] = ['127.0.0.1', '127.0.0.2', '127.0.8.1', '127.0.9.1'];
const inner = withMetadata(
  {
    ...gatewayOf(),
    spec: { gatewayClassName: 'trivet', listeners: [httpListener], addresses: [{ type: 'IPAddress' }] },
  },
  { name: 'inner' },
);
const toInner = { parentRefs: [{ name: 'inner' }] };
const objects = [
  gatewayOf(),
  inner,
  ingressOf('shop'),
  httpRouteOf('both', [ruleOf('a', '/')]),
  httpRouteOf('twin', [ruleOf('b', '/')], { ...toInner, hostnames: ['both.test'] }),
  httpRouteOf('admin', [ruleOf('b', '/')], toInner),
];

function serviceAt(at: string, loadBalancerSourceRanges: readonly string[] = []): ApiObject {
  const name = at === shared ? ingressService : planRoutes(objectsOf([inner])).gateways[0]?.own?.service;
  const service = objectOf('v1', 'Service', '', {
    metadata: name,
    spec: { type: 'LoadBalancer', loadBalancerSourceRanges },
  });
  return withStatus(service as never, { addresses: [at], reason: 'Floating' }, '') as ApiObject;
}

t.test('each address has its own routes and its own visitors', async (t) => {
  const { serve, get, host } = await openProxy(t);
  const proxy = new Haproxy({ ...host, addresses: [shared, address] });
  const visit = (url: string, address: string, localAddress = stranger) =>
    get(url, { address, localAddress }).then(
      ({ name, status }) => name ?? status,
      () => 'closed',
    );
  const hostsAt = (at: string) =>
    Promise.all(['shop', 'both', 'admin'].map((name) => visit(`${name}.test/`, at)));

  t.has((await serve(objects, proxy)).problems, [{ reason: 'AddressNotAssigned' }]);
  t.strictSame(await hostsAt(shared), ['a', 'a', 404], 'a Gateway that waits for its address is not served');

  t.strictSame((await serve([...objects, serviceAt(address, ['127.0.9.0/24'])], proxy)).problems, []);
  t.strictSame(
    [await hostsAt(shared), await hostsAt(address)],
    [
      ['a', 'a', 404],
      [404, 'b', 'b'],
    ],
  );
  t.equal(await visit('admin.test/', address, friend), 'closed');

  const restricted = [...objects, serviceAt(address), serviceAt(shared, [' 127.0.8.0/24', '2001:db8::/32'])];
  await serve(restricted, proxy);
  for (const url of ['shop.test/', 'https://shop.test/'])
    t.strictSame([await visit(url, shared), await visit(url, shared, friend)], ['closed', 'a']);
  t.equal(await visit('admin.test/', address), 'b');

  const challenges = objectOf('v1', 'ConfigMap', 'challenges', { data: { token: 'answer' } });
  await serve([ingressOf('shop'), serviceAt(shared, ['127.0.8.0/24']), challenges], proxy);
  t.equal(await visit('shop.test/.well-known/acme-challenge/token', shared), 200);
  t.strictSame([await visit('shop.test/', shared), await visit('shop.test/', address)], ['closed', 'closed']);
});

t.test('the address and the ranges of a deleted Gateway stay its own', async (t) => {
  const service = serviceAt(address, ['127.0.9.0/24']);
  const left = objectsOf([ingressOf('shop'), service]);
  const plan = planRoutes(left);
  t.has(plan.entrances, [{ address, sources: ['127.0.9.0/24'] }]);
  const removalsOf = (one: ApiObject) =>
    planServices({ plan, objects: left, nodes: [], service: null, gatewayServices: [one] } as never).filter(
      ({ kind }) => kind === 'remove',
    ).length;
  t.same([service, serviceAt(address)].map(removalsOf), [0, 1]);
});
