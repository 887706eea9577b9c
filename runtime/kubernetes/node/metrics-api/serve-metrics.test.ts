import t from 'tap';
import { readRequest } from '../../apiserver/request/request-info.ts';
import { apiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, openCluster, root } from '../../controllers/testing/open-cluster.ts';
import { metricsHandler } from './serve-metrics.ts';
import type { NodeUsage } from './usage.ts';

t.test('metricsHandler serves the nodes that answer, and asks each once', async (t) => {
  const { client, registry } = await openCluster(t);
  const usage = { nanocores: 5e6, memoryBytes: 2048, windowMilliseconds: 15_000 };
  const report: NodeUsage = { timeMilliseconds: 0, node: usage, pods: {} };
  await client.create(resources.namespaces, namespaceOf('d'));
  for (const name of ['well', 'hanging', 'offline', 'old']) {
    await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
    const spec = { nodeName: name, containers: [{ name: 'a', image: 'a' }] };
    const pod = await client.create(resources.pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'd', name, labels: { name } },
      spec,
    });
    report.pods[pod.metadata.uid ?? ''] = ['a', 'b'].map((name) => ({ name, ...usage }));
  }
  const asked: string[] = [];
  const document = async (path: string) => {
    asked.push(path.split('/')[4] ?? '');
    if (path.includes('old')) throw new Error('404');
    return path.includes('well') ? report : new Promise(() => {});
  };
  const isOnline = (name: string): boolean => name !== 'offline';
  const handle = metricsHandler({
    registry,
    client: { ...client, document },
    isOnline,
    limitMilliseconds: 10,
  });
  const user = apiClient({
    server: {
      handleAs: (_, request) => handle(request, readRequest(request.method, request.path, request.query)!),
    },
    user: root,
    userAgent: 'test',
  });
  const get = (path: string, query = {}, accept = '*/*') =>
    user.document(`/apis/metrics.k8s.io/v1beta1/${path}`, accept, { query });

  const [nodes, table] = await Promise.all([
    get('nodes'),
    get('pods', {}, 'application/json;as=Table;g=meta.k8s.io;v=v1'),
  ]);
  t.has(nodes, {
    kind: 'NodeMetricsList',
    items: [{ metadata: { name: 'well' }, usage: { cpu: '5000000n', memory: '2Ki' } }],
  });
  t.has(table, { rows: [{ cells: ['well', '10m', '4Ki', '15s'] }] });
  t.same(asked.sort(), ['hanging', 'old', 'well']);
  t.has(await get('namespaces/d/pods/well'), { kind: 'PodMetrics', metadata: { labels: { name: 'well' } } });
  for (const none of [
    get('pods', { labelSelector: 'name!=well' }),
    get('pods', { fieldSelector: 'metadata.name=x' }),
    get('namespaces/e/pods'),
  ])
    t.match(JSON.stringify(await none), '"items":[]');
  await t.rejects(get('nodes/offline'), /the node is offline/);
  await t.rejects(get('pods', { labelSelector: '=' }), { code: 400 });
  await t.rejects(get('pods', { watch: 'true' }), { code: 405 });
  for (const path of ['secrets', 'namespaces/d/nodes', 'nodes/well/proxy'])
    await t.rejects(get(path), { code: 404 });
});
