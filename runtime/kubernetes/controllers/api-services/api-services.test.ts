import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { resources } from '../../client/object-ref.ts';
import { openCluster, runControllers } from '../testing/open-cluster.ts';
import { decideAvailability, planAvailability, type Verdict } from './plan-availability.ts';
import { planLocalService, wantedLocalServices } from './plan-local.ts';

const service = { namespace: 'default', name: 'things' };
const remote: ApiObject = {
  kind: 'APIService',
  apiVersion: 'apiregistration.k8s.io/v1',
  metadata: { name: 'v1.things.io' },
  spec: { group: 'things.io', version: 'v1', service, groupPriorityMinimum: 1, versionPriority: 1 },
};

function serviceWith(spec: object): ApiObject {
  return { kind: 'Service', apiVersion: 'v1', metadata: service, spec };
}

function sliceWith(more: object): ApiObject {
  const ports = [{ name: 'https', port: 8443 }];
  const endpoints = [{ addresses: ['192.0.2.1'], conditions: {} }];
  const metadata = { namespace: 'default', name: 'things-1' };
  return { kind: 'EndpointSlice', apiVersion: 'discovery.k8s.io/v1', metadata, ports, endpoints, ...more };
}

t.test(
  'decideAvailability returns the first problem with the service or its endpoints, or null',
  async (t) => {
    const listening = serviceWith({ type: 'ClusterIP', ports: [{ name: 'https', port: 443 }] });
    const judged = (service: ApiObject | null, slices: readonly ApiObject[]): Verdict | null =>
      decideAvailability({ apiService: remote, service, slices });
    const cases: readonly (readonly [ApiObject | null, readonly ApiObject[], string, string])[] = [
      [null, [], 'ServiceNotFound', 'service/things in "default" is not present'],
      [
        serviceWith({ ports: [{ port: 80 }] }),
        [],
        'ServicePortError',
        'service/things in "default" is not listening on port 443',
      ],
      [listening, [], 'EndpointsNotFound', 'cannot find endpoints for service/things in "default"'],
      [
        listening,
        [sliceWith({ endpoints: [] }), sliceWith({ ports: [{ name: 'other' }] })],
        'MissingEndpoints',
        'endpoints for service/things in "default" have no addresses with port name "https"',
      ],
    ];
    for (const [found, slices, reason, message] of cases) {
      t.same(judged(found, slices), { status: 'False', reason, message });
    }
    const endpoints = [{ addresses: ['192.0.2.1'], conditions: { ready: false } }];
    t.match(judged(listening, [sliceWith({ endpoints })]), { reason: 'MissingEndpoints' });
    t.equal(judged(listening, [sliceWith({})]), null);
    t.equal(judged(serviceWith({ type: 'ExternalName', externalName: 'a.b' }), []), null);
  },
);

t.test(
  'planAvailability writes a condition only if it changed, and changes `lastTransitionTime` only with the status',
  async (t) => {
    const verdict: Verdict = { status: 'False', reason: 'A', message: 'a' };
    const [write, ...others] = planAvailability({ apiService: remote, verdict, now: 'first' });
    t.same(others, []);
    const ill = (write as { readonly object: ApiObject }).object;
    t.match(listAt(ill, 'status', 'conditions'), [
      { type: /^Available$/, ...verdict, lastTransitionTime: 'first' },
    ]);
    t.same(planAvailability({ apiService: ill, verdict, now: 'later' }), []);
    const other = { ...verdict, message: 'b' };
    t.has(planAvailability({ apiService: ill, verdict: other, now: 'later' }), [
      {
        subresource: 'status',
        object: { status: { conditions: [{ message: 'b', lastTransitionTime: 'first' }] } },
      },
    ]);
    const well = { status: 'True', reason: 'Passed', message: '' } as const;
    t.match(planAvailability({ apiService: ill, verdict: well, now: 'later' }), [
      { object: { status: { conditions: [{ status: 'True', lastTransitionTime: 'later' }] } } },
    ]);
  },
);

t.test('planLocalService creates, updates and deletes only the APIServices that it manages', async (t) => {
  const wanted = wantedLocalServices([{ group: 'apps', version: 'v1' }], []).get('v1.apps') as ApiObject;
  t.match(wanted, {
    metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'onstart' } },
    spec: { group: 'apps', version: 'v1', groupPriorityMinimum: 17_800, versionPriority: 15 },
  });
  t.match(planLocalService({ existing: null, wanted }), [{ kind: 'create', object: wanted }]);
  t.same(planLocalService({ existing: null, wanted: null }), []);
  t.same(planLocalService({ existing: wanted, wanted }), []);
  const changed: ApiObject = { ...wanted, spec: { ...(wanted.spec as object), versionPriority: 1 } };
  t.match(planLocalService({ existing: changed, wanted }), [
    { kind: 'update', object: { spec: wanted.spec } },
  ]);
  t.match(planLocalService({ existing: wanted, wanted: null }), [{ kind: 'remove' }]);
  const createdByUser = { ...changed, metadata: { name: 'v1.apps' } };
  t.same(planLocalService({ existing: createdByUser, wanted }), []);
  t.same(planLocalService({ existing: createdByUser, wanted: null }), []);
});

t.test('startControllers creates and checks APIServices, and publishes CAs for their servers', async (t) => {
  const { client, server } = await openCluster(t);
  const checked: string[] = [];
  let failure: string | null = 'no';
  const extensionAuthentication = () => ({
    clientAuthorities: 'CLIENTS',
    proxyAuthority: 'PROXIES',
    proxyNames: ['one'],
  });
  const { warnings } = runControllers(
    t,
    { server },
    {
      extensionAuthentication,
      checkApiService: async ({ metadata }) => {
        checked.push(metadata.name ?? '');
        return failure;
      },
    },
  );
  const find = (name: string) => client.find({ ...resources.apiServices, namespace: '', name });
  const core = await until('the core group has an APIService', () => find('v1.'));
  t.has(core, { status: { conditions: [{ type: 'Available', status: 'True', reason: 'Local' }] } });
  const ref = { ...resources.apiServices, namespace: '', name: 'v2.autoscaling' };
  const autoscaling = await until('autoscaling/v2 has an APIService', () => client.find(ref));
  await client.remove(ref);
  await until('the deleted APIService is created again', async () => {
    const again = await client.find(ref);
    return again !== null && again.metadata.uid !== autoscaling.metadata.uid;
  });

  const names = { plural: 'gadgets', singular: 'gadget', kind: 'Gadget' };
  const schema = { openAPIV3Schema: { type: 'object' } };
  const definition = {
    kind: 'CustomResourceDefinition',
    apiVersion: 'apiextensions.k8s.io/v1',
    metadata: { name: 'gadgets.shop.io' },
    spec: {
      group: 'shop.io',
      scope: 'Cluster',
      names,
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
  await client.create(resources.customResourceDefinitions, definition);
  t.match((await until('the CustomResourceDefinition has an APIService', () => find('v1.shop.io'))).spec, {
    group: 'shop.io',
    version: 'v1',
    groupPriorityMinimum: 1000,
    versionPriority: 100,
  });
  await client.remove({ ...resources.customResourceDefinitions, namespace: '', name: 'gadgets.shop.io' });
  await until(
    'the APIService is deleted with its definition',
    async () => (await find('v1.shop.io')) === null,
  );

  const of = resources.services;
  const namespace = 'default';
  await until('the default namespace exists', () =>
    client.find({ ...resources.namespaces, namespace: '', name: namespace }),
  );
  await client.create(resources.apiServices, remote);
  const reasonOf = async (): Promise<string> => {
    const condition = listAt(await find('v1.things.io'), 'status', 'conditions')[0];
    return stringAt(condition, 'reason');
  };
  await until(
    'the APIService reports that its service is missing',
    async () => (await reasonOf()) === 'ServiceNotFound',
  );
  t.same(checked, []);
  await client.create(of, serviceWith({ type: 'ExternalName', externalName: 'a.example.com' }));
  await until(
    'the APIService reports that the check of its server failed',
    async () => (await reasonOf()) === 'FailedDiscoveryCheck',
  );
  failure = null;
  await until(
    'the APIService reports that the check of its server passed',
    async () => (await reasonOf()) === 'Passed',
  );
  t.same(new Set(checked), new Set(['v1.things.io']), 'only the APIService of another server is checked');

  const trust = {
    ...resources.configMaps,
    namespace: 'kube-system',
    name: 'extension-apiserver-authentication',
  };
  const told = await until('the ConfigMap for extension API servers exists', () => client.find(trust));
  t.match(told.data, {
    'client-ca-file': 'CLIENTS',
    'requestheader-client-ca-file': 'PROXIES',
    'requestheader-allowed-names': '["one"]',
    'requestheader-username-headers': '["X-Remote-User"]',
  });
  t.same(warnings, []);
});
