import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';

t.test(
  'startControllers updates the usage of a quota when its limits or the counted objects change',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const { client, faults } = cluster;
    const { warnings } = runControllers(t, cluster);
    await client.create(resources.namespaces, namespaceOf('d'));
    const hard = {
      pods: '10',
      'requests.cpu': '2',
      'count/configmaps': '5',
      'count/nonsense.example.com': '1',
    };
    const ref = { ...resources.resourceQuotas, namespace: 'd', name: 'q' };
    await client.create(resources.resourceQuotas, {
      kind: 'ResourceQuota',
      apiVersion: 'v1',
      metadata: { name: 'q', namespace: 'd' },
      spec: { hard },
    });
    const used = (wanted: Readonly<Record<string, string>>) =>
      until(`the quota's status has the usage ${JSON.stringify(wanted)}`, async () => {
        const { status } = (await client.get(ref)) as ApiObject & {
          status?: { used?: Record<string, string> };
        };
        return Object.entries(wanted).every(([name, quantity]) => status?.used?.[name] === quantity);
      });
    await used({ pods: '0', 'requests.cpu': '0', 'count/nonsense.example.com': '0' });
    const pods = { group: '', version: 'v1', resource: 'pods' };
    for (const name of ['a', 'b']) {
      const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '250m' } } }];
      await client.create(pods, {
        kind: 'Pod',
        apiVersion: 'v1',
        metadata: { name, namespace: 'd' },
        spec: { containers },
      });
    }
    // The ConfigMap with the CA counts, too.
    await used({ pods: '2', 'requests.cpu': '500m', 'count/configmaps': '1' });
    // Admission has charged a third pod, which is not stored yet. Another new object must not undo that.
    await client.patch(
      { ...ref, subresource: 'status' },
      { kind: 'merge', body: { status: { used: { pods: '3' } } } },
    );
    await client.create(resources.configMaps, {
      kind: 'ConfigMap',
      apiVersion: 'v1',
      metadata: { name: 'more', namespace: 'd' },
    });
    await used({ pods: '3', 'count/configmaps': '2' });
    await client.remove({ ...pods, namespace: 'd', name: 'a' }, { graceSeconds: 0 });
    await used({ pods: '1', 'requests.cpu': '250m' });
    await client.patch(ref, { kind: 'merge', body: { spec: { hard: { pods: null, secrets: '3' } } } });
    await used({ secrets: '0' });
    const { status } = await client.get(ref);
    t.notMatch(status, { used: { pods: /./ } });
    t.same([warnings, faults], [[], []]);
  },
);

t.test('a quota counts the devices of ResourceClaims', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const { warnings } = runControllers(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  const metadata = { name: 'q', namespace: 'd' };
  const requests = [{ name: 'a', exactly: { deviceClassName: 'gpu', count: 2 } }];
  await client.create(
    { group: 'resource.k8s.io', version: 'v1', resource: 'resourceclaims' },
    { kind: 'ResourceClaim', apiVersion: 'resource.k8s.io/v1', metadata, spec: { devices: { requests } } },
  );
  const hard = {
    pods: '0',
    'count/resourceclaims.resource.k8s.io': '1',
    'gpu.deviceclass.resource.k8s.io/devices': '2',
  };
  await client.create(resources.resourceQuotas, {
    kind: 'ResourceQuota',
    apiVersion: 'v1',
    metadata,
    spec: { hard },
  });
  const used = await until(
    'the quota is counted',
    async () => (await client.get({ ...resources.resourceQuotas, ...metadata })).status?.used,
  );
  t.same(used, hard);
  t.strictSame(warnings, []);
});
