/** Tests resizes, device claims and other parts of the API that need admission. */
import t from 'tap';
import { patched } from '../../kubernetes/apiserver/kinds/testing/strategy-steps.ts';
import { named, open, pod } from './testing/admitting-server.ts';

const shop = '/api/v1/namespaces/shop';

t.test('the API with admission', async (t) => {
  const { send, faults } = await open(t);
  const labels = { 'topology.kubernetes.io/zone': 'z' };
  await send('POST', '/api/v1/namespaces', named('Namespace', 'shop'));
  await send('POST', `${shop}/serviceaccounts`, named('ServiceAccount', 'default'));
  await send(
    'POST',
    '/api/v1/nodes',
    named('Node', 'n', { metadata: { name: 'n', labels }, status: { capacity: { cpu: '4' } } }),
  );
  await send(
    'POST',
    `${shop}/limitranges`,
    named('LimitRange', 'l', { spec: { limits: [{ type: 'Pod', min: { cpu: '500m' } }] } }),
  );
  await send('POST', `${shop}/resourcequotas`, named('ResourceQuota', 'q', { spec: { hard: { cpu: '3' } } }));
  await send(
    'PUT',
    `${shop}/resourcequotas/q/status`,
    named('ResourceQuota', 'q', { status: { hard: { cpu: '3' }, used: { cpu: '0' } } }),
  );
  await send('POST', `${shop}/pods`, pod('p', { cpu: '1' }));
  await send(
    'POST',
    `${shop}/pods/p/binding`,
    named('Binding', 'p', { target: { kind: 'Node', name: 'n' } }),
  );
  const resize = async (requests: object, spec = {}) =>
    (await send('PUT', `${shop}/pods/p/resize`, patched(pod('p', requests), { spec }))).object;
  const report = async (status: object) =>
    (await send('PUT', `${shop}/pods/p/status`, { ...pod('p'), status })).object;

  await t.test('resizes a pod, and changes nothing else', async (t) => {
    const resized = await resize({ cpu: '2' }, { nodeName: 'other' });
    t.match(resized, {
      metadata: { generation: 2, labels },
      spec: { nodeName: /^n$/, containers: [{ resources: { requests: { cpu: /^2$/ } } }] },
    });
    t.match(
      JSON.stringify(resized.metadata),
      '{"f:resources":{"f:requests":{"f:cpu":{}}}}}}},"subresource":"resize"',
    );
    t.match(await resize({ cpu: '2000m' }), { metadata: { generation: 2 } });
  });

  await t.test('refuses other resizes', async (t) => {
    const cases: readonly (readonly [RegExp, object, object?])[] = [
      [/exceeded quota/, { cpu: '4' }],
      [/requested: 5000, allocatable: 4000/, { cpu: '5' }],
      [/minimum cpu/, { cpu: '1m' }],
      [/QOS Class.*cannot be removed/, {}],
      [/only cpu and memory/, { cpu: '2', 'ephemeral-storage': '1' }],
      [/requires features InPlacePodLevel/, { cpu: '2' }, { resources: { requests: { cpu: '2' } } }],
      [/renamed/, {}, { containers: [{ name: 'x' }] }],
      [/added or removed/, {}, { containers: null }],
      [/cannot be handled/, {}, { containers: 5 }],
    ];
    for (const [wanted, requests, spec] of cases) t.match((await resize(requests, spec)).message, wanted);
    await report({ containerStatuses: [{ name: 'c', state: { running: {} } }] });
    t.match((await resize({ cpu: '1' })).message, 'without support for resize');
  });

  await t.test('keeps the observed generation', async (t) => {
    await report({ observedGeneration: 2, conditions: [{ type: 'Ready', observedGeneration: 1 }] });
    t.match(await report({ conditions: [{ type: 'Ready' }] }), {
      status: { observedGeneration: 2, conditions: [{ observedGeneration: 1 }] },
    });
  });

  await t.test('warns of claims for devices and of refused pods, and guards admin access', async (t) => {
    const claim = (adminAccess: boolean) => {
      const spec = { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c', adminAccess } }] } };
      return send(
        'POST',
        '/apis/resource.k8s.io/v1/namespaces/shop/resourceclaims',
        named('ResourceClaim', 'c', { spec }, 'resource.k8s.io/v1'),
      );
    };
    t.match(await claim(true), { code: 422, object: { message: /admin-access/ } });
    t.match(await claim(false), { code: 201, warning: /does not allocate/ });
    const template = patched(pod('p'), { spec: { hostUsers: false } });
    t.match(await send('POST', `${shop}/podtemplates`, named('PodTemplate', 't', { template })), {
      code: 201,
      warning: /no user namespaces/,
    });
  });
  t.same(faults, []);
});
