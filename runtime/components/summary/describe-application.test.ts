import t from 'tap';
import { problemOf } from '../../base/problems/problem.ts';
import { partOfLabel } from '../manifest-labels.ts';
import { deployment, pod, restartedPod, service } from '../problems/testing/shop.ts';
import { describeApplication, type Seen } from './describe-application.ts';
import { localTime } from './read-site.ts';

function describe(objects: Record<string, object[]> = {}, more: Partial<Seen> = {}) {
  const all: Record<string, object[]> = {
    deployments: [deployment],
    pods: [pod],
    services: [service],
    ...objects,
  };
  return describeApplication({
    list: ({ resource }) => (all[resource] ?? []) as never[],
    wanted: ['Deployment.apps shop/web', 'Job.batch shop/migrate'],
    circumstances: { now: 0, offline: [] },
    host: '192.0.2.11',
    nodeProblems: [],
    ...more,
  });
}
const stateOf = (...words: Parameters<typeof describe>) => describe(...words).application;

t.test('the application runs only if every workload of the manifests has a ready pod', async (t) => {
  t.same(describe(), {
    application: 'running',
    needsLostMachine: false,
    addresses: ['http://192.0.2.11:8080'],
  });
  t.equal(stateOf({ deployments: [], pods: [] }, { wanted: [] }), 'none');
  t.equal(stateOf({}, { wanted: ['StatefulSet.apps shop/db'] }), 'starting');
  t.equal(stateOf({ pods: [restartedPod()] }), 'down');
  t.equal(
    stateOf({}, { nodeProblems: [problemOf('RouteUnavailable', 'Ingress a/b', 'No pod.')] }),
    'starting',
  );
  t.equal(stateOf({}, { circumstances: { now: 0, offline: [], isAbsent: () => true } }), 'starting');
  t.has(describe({}, { circumstances: { now: 0, offline: ['node-1'] } }), {
    application: 'down',
    needsLostMachine: true,
  });
});

t.test(
  'a workload without replicas stops the application, unless the manifests hold it in reserve',
  async (t) => {
    const scaled = (app: string, labels = {}) => ({
      metadata: { namespace: 'shop', name: `${app}-2`, labels },
      spec: { replicas: 0, selector: { matchLabels: { app } } },
    });
    const states = [
      scaled('db'),
      scaled('db', { [partOfLabel]: 'x' }),
      scaled('web', { [partOfLabel]: 'x' }),
    ].map((one) => stateOf({ deployments: [deployment, one] }));
    t.same(states, ['stopped', 'running', 'stopped']);
  },
);

t.test('the addresses come from routes and published ports, and have no path', async (t) => {
  const { metadata, spec, status } = service;
  const paths = [{ path: '/hook/hidden', backend: { service: { name: 'web' } } }];
  const ingress = { metadata, spec: { rules: [{ host: 'shop.local', http: { paths } }] } };
  const inner = { metadata, spec: { ...spec, type: 'ClusterIP' } };
  const addressesOf = (objects: Record<string, object[]>) =>
    describe({ services: [inner], ...objects }).addresses;
  t.same(addressesOf({ ingresses: [{ ...ingress, status }] }), ['http://shop.local']);
  t.same(addressesOf({ ingresses: [ingress] }), [], 'no controller serves it');
  const ports = [{ port: 1883 }, { port: 53, protocol: 'UDP' }, { port: 443 }];
  t.same(
    addressesOf({ services: [{ ...service, spec: { ...spec, ports, externalIPs: ['2001:db8::1'] } }] }),
    ['https://[2001:db8::1]', '[2001:db8::1]:1883'],
  );
  const nodePort = { ...spec, type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] };
  t.same(addressesOf({ services: [{ metadata, spec: nodePort }] }), ['http://192.0.2.11:30080']);
  const containers = [{ ports: [{ containerPort: 80, hostPort: 81 }] }];
  const onHost = { ...pod, spec: { containers }, status: { ...pod.status, hostIP: '192.0.2.12' } };
  t.same(addressesOf({ pods: [onHost] }), ['http://192.0.2.12:81']);
  const route = { parentRefs: [{ name: 'web' }], rules: [{ backendRefs: [{ name: 'web' }] }] };
  const gateway = { metadata, status: { addresses: [{ value: '192.0.2.200' }] } };
  t.same(addressesOf({ gateways: [gateway], httproutes: [{ metadata, spec: route }] }), [
    'http://192.0.2.200',
  ]);
});

t.test('localTime uses the time zone of the site', async (t) => {
  const config = { updates: { timeZone: 'Europe/Oslo' } } as Parameters<typeof localTime>[1];
  t.equal(localTime(Date.parse('2026-07-01T01:00:30Z'), config), '2026-07-01 03:00 (Europe/Oslo)');
});
