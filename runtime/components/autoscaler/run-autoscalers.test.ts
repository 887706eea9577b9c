import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { openContext } from '../../kubernetes/client/open-context.ts';
import { runControllers } from '../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../kubernetes/controllers/testing/virtual-time.ts';
import type { Server } from '../component.ts';
import { autoscalers } from './autoscaler.ts';
import { runAutoscalers } from './run-autoscalers.ts';

const kind = 'HorizontalPodAutoscaler';
const namespace = 'default';

t.test('runAutoscalers scales through the API, explains problems, and writes nothing at rest', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const controllers = runControllers(t, cluster);
  await until('the roles exist', () =>
    client.find({ ...resources.priorityClasses, namespace: '', name: 'system-node-critical' }),
  );
  await controllers.stop();
  let value: string | null = null;
  let writes = 0;
  const server: Server = {
    handleAs: async (user, request) => {
      if (request.method !== 'GET') writes += 1;
      if (value === null || !request.path.includes('external.metrics'))
        return cluster.server.handleAs(user, request);
      return jsonAnswer(200, { preferredVersion: { version: 'v1beta1' }, items: [{ value }] });
    },
  };
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const log = createLog((line) => t.fail(line), 'warn');
  runAutoscalers(openContext({ server, clock, log, random: () => 0, signal: ending.signal }));
  const web = { namespace, name: 'web' };
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
  const external = { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '10' } };
  const spec = { scaleTargetRef, maxReplicas: 9, metrics: [{ type: 'External', external }] };
  const untilSaid = (text: string, name = 'web') =>
    until(text, async () =>
      JSON.stringify((await client.get({ ...autoscalers, namespace, name })).status).includes(text),
    );
  const replicas = async () => (await client.get({ ...resources.deployments, ...web })).spec?.replicas;

  await client.create(autoscalers, { apiVersion: 'autoscaling/v2', kind, metadata: web, spec });
  await untilSaid('FailedGetScale');
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'web' }] } };
  await client.create(resources.deployments, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: web,
    spec: { selector: { matchLabels: labels }, template },
  });
  await untilSaid('install an adapter');
  await clock.advance(120_000);
  value = '30';
  await untilSaid('"currentReplicas":3');
  const settled = writes;
  await clock.advance(1_000_000);
  t.equal(writes, settled);
  value = '0';
  await untilSaid('ScaleDownStabilized');
  await clock.advance(240_000);
  t.equal(await replicas(), 3);
  await clock.advance(90_000);
  t.equal(await replicas(), 1);
  const { items } = await client.list({ ...resources.events, namespace });
  t.same(items.map(({ reason, count }) => `${reason} ${count}`).sort(), [
    'FailedGetExternalMetric 1',
    'SuccessfulRescale 1',
    'SuccessfulRescale 1',
  ]);

  await client.create(resources.pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    ...template,
    metadata: { ...web, labels },
  });
  await client.create(
    { ...autoscalers, version: 'v1' },
    {
      apiVersion: 'autoscaling/v1',
      kind,
      metadata: { namespace, name: 'plain' },
      spec: { scaleTargetRef, maxReplicas: 2 },
    },
  );
  await untilSaid('the autoscaler plain selects the same pods');
  await client.remove({ ...autoscalers, ...web });
  await untilSaid('FailedGetResourceMetric', 'plain');
});
