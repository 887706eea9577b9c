import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { planRoutes } from '../routes/plan-routes.ts';
import { gatewayOf, objectsOf, withMetadata } from '../testing/objects.ts';
import { planServices } from './own-services.ts';

function plan(ranges: string | null, others: readonly ApiObject[] = [], addresses = [{ type: 'IPAddress' }]) {
  const gateway = { ...gatewayOf(), spec: { ...objectAt(gatewayOf(), 'spec'), addresses } };
  const annotations = ranges === null ? {} : { 'trivet/source-ranges': ranges };
  const objects = objectsOf([withMetadata(gateway, { annotations }), ...others]);
  const routes = planRoutes(objects);
  const site = { nodes: [], service: { spec: { type: 'LoadBalancer' } }, hasLoadBalancer: true };
  const writes = planServices({ objects, plan: routes, ...site, requestedAddress: '' });
  return { writes, state: routes.gateways[0] };
}

function serviceWith(loadBalancerSourceRanges: readonly string[]): ApiObject {
  const created = objectAt(plan(null).writes[0], 'object') as ApiObject;
  const conditions = [
    { type: 'trivet/AddressAssigned', status: 'True', reason: 'Floating', message: '192.0.2.201' },
  ];
  const status = { conditions, loadBalancer: { ingress: [{ ip: '192.0.2.201', ipMode: 'VIP' }] } };
  return { ...created, spec: { ...objectAt(created, 'spec'), loadBalancerSourceRanges }, status };
}

t.test('the annotation of a Gateway sets the source ranges of its Service', async (t) => {
  const created = objectAt(plan('192.0.2.7/24, 2001:db8::/32').writes[0], 'object', 'spec');
  t.strictSame(created.loadBalancerSourceRanges, ['192.0.2.0/24', '2001:db8::/32']);
  const service = serviceWith(['192.0.2.0/24']);
  t.strictSame(plan('192.0.2.0/24', [service]).writes, []);
  const patched = objectAt(plan('127.0.0.1/32', [service]).writes[0], 'patch', 'body', 'spec');
  t.strictSame(patched.loadBalancerSourceRanges, ['127.0.0.1/32']);
  t.strictSame(plan(null, [service]).writes, [], 'the ranges stay without the annotation');
});

t.test('a Gateway with source ranges is never open to everybody', async (t) => {
  t.equal(plan('192.0.2.0/24', [serviceWith(['192.0.2.0/24'])]).state?.listeners[0]?.address, '192.0.2.201');
  t.equal(plan('192.0.2.0/24', [serviceWith([])]).state?.listeners[0]?.address, null);
  t.match(plan('192.0.2.0/24', [], []).state?.refusal?.message, /needs an address of its own/);
  for (const text of ['', '192.0.2.1', '192.0.2.0/24,'])
    t.match(plan(text).state?.refusal?.message, /must have ranges such as/);
});
