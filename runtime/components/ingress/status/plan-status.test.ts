import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { controllerName, defaultClassAnnotation } from '../../ingress-api/classes.ts';
import { planRoutes } from '../routes/plan-routes.ts';
import {
  gatewayClass,
  gatewayOf,
  httpListener,
  httpRouteOf,
  ingressOf,
  objectsOf,
  withMetadata,
} from '../testing/objects.ts';
import { planOwnObjects } from './own-objects.ts';
import { planStatus } from './plan-status.ts';

function viewOf(all: readonly ApiObject[]) {
  const objects = objectsOf(all.map((one) => withMetadata(one, { resourceVersion: '1', generation: 1 })));
  return {
    objects,
    plan: planRoutes(objects),
    nodes: [],
    service: { spec: { type: 'ClusterIP' } },
    hasLoadBalancer: false,
    requestedAddress: '',
  };
}

t.test('planStatus keeps the entries of other controllers, and writes nothing a second time', async (t) => {
  const foreign = { controllerName: 'example.net/other' };
  const all = [
    ingressOf('shop'),
    gatewayOf(),
    { ...httpRouteOf('route', [{}]), status: { parents: [foreign] } },
  ];
  const writes = planStatus(viewOf(all), ['192.0.2.1'], 'now');
  const written = all.map((one, index) => ({
    ...one,
    status: objectAt(writes[index], 'patch', 'body', 'status'),
  }));
  t.has(written[2]?.status, { parents: [foreign, { controllerName }] });
  t.same(planStatus(viewOf(written), ['192.0.2.1'], 'later'), []);
});

t.test('a GatewayClass declares its features, if its definition has that field', async (t) => {
  const featuresAt = (version: string) => {
    const annotations = { 'gateway.networking.k8s.io/bundle-version': version };
    const definition = { apiVersion: '', kind: '', metadata: { annotations } };
    const [write] = planStatus(viewOf([gatewayClass]), [], 'now', definition);
    return listAt(write, 'patch', 'body', 'status', 'supportedFeatures').map((one) => stringAt(one, 'name'));
  };
  const names = featuresAt('v1.4.0');
  t.ok(names.includes('HTTPRoute'));
  t.strictSame(names, names.toSorted());
  t.strictSame(featuresAt('v1.10.0-rc.1'), names);
  t.strictSame(featuresAt('v1.3.0'), []);
  t.strictSame(featuresAt(''), []);
});

t.test('the class trivet is the default only while no other class is', async (t) => {
  const classOf = (name: string, mark: string) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name, annotations: { [defaultClassAnnotation]: mark } },
  });
  const writes = (...classes: ApiObject[]) => JSON.stringify(planOwnObjects(viewOf(classes), false));
  t.match(writes(), 'is-default-class":"true"');
  t.notMatch(writes(classOf('other', 'true')), 'is-default-class');
  t.match(writes(classOf('other', 'true'), classOf('trivet', 'true')), 'is-default-class":null');
  t.equal(writes(classOf('trivet', 'false')), '[]');
});

t.test('a Gateway’s conditions have the reasons of Gateway API', async (t) => {
  const conditions = (more: object, ...others: ApiObject[]) => {
    const gateway = { ...gatewayOf(), spec: { ...objectAt(gatewayOf(), 'spec'), ...more } };
    return objectAt(
      planStatus(viewOf([gateway, ...others]), ['192.0.2.1'], 'now').at(-1),
      'patch',
      'body',
      'status',
    ).conditions;
  };
  const bad = { name: 'bad', port: 1, protocol: 'TCP' };
  t.has(conditions({ listeners: [httpListener, bad] }), [
    { status: 'True', reason: 'ListenersNotValid' },
    { status: 'True' },
  ]);
  t.has(conditions({ listeners: [bad] }), [{ status: 'False', reason: 'ListenersNotValid' }]);
  t.has(conditions({ infrastructure: { parametersRef: { name: 'x' } } }), [
    { status: 'False', reason: 'InvalidParameters' },
  ]);
  t.has(conditions({ addresses: [{ value: 'fe80::1%eth0' }] }), [{ reason: 'UnsupportedAddress' }]);
  t.has(conditions({ addresses: [{ value: '2001:db8::1' }] }), [{ reason: 'Accepted' }]);
  const classWith = (mode: string) =>
    withMetadata(gatewayClass, { annotations: { 'trivet/addresses': mode } });
  t.has(conditions({}, classWith('separate')), [{ status: 'True' }, { reason: 'AddressNotAssigned' }]);
  t.has(conditions({}, classWith('own')), [{ reason: 'InvalidParameters' }]);
});

t.test('two Gateways at one address both get a warning', async (t) => {
  const { problems } = viewOf([gatewayOf(), withMetadata(gatewayOf(), { name: 'inner' })]).plan;
  t.strictSame(
    problems.map(({ reason }) => reason),
    ['SharedAddress', 'SharedAddress'],
  );
});
