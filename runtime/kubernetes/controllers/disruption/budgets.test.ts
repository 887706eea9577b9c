import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';
import { planBudget } from './plan-budget.ts';

const nowMilliseconds = Date.parse('2026-01-01T00:00:00Z');

function budget(spec: object, status: object = {}): ApiObject {
  const metadata = { name: 'b', namespace: 'd', generation: 1 };
  return { kind: 'PodDisruptionBudget', apiVersion: 'policy/v1', metadata, spec, status } as ApiObject;
}

function pod(name: string, isReady: boolean): ApiObject {
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }];
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name },
    status: { phase: 'Running', conditions },
  } as ApiObject;
}

t.test('planBudget computes the allowed disruptions', async (t) => {
  const pods = [pod('a', true), pod('b', true), pod('c', false)];
  const evicted = { disruptedPods: { a: '2025-12-31T23:59:00Z', gone: '2025-12-31T23:59:00Z' } };
  for (const [name, object, scale, allowed, healthy] of [
    ['minAvailable', budget({ minAvailable: 1 }), 'unknown', 1, 1],
    ['minAvailable in percent', budget({ minAvailable: '50%' }), 3, 0, 2],
    ['maxUnavailable', budget({ maxUnavailable: 1 }), 3, 0, 2],
    ['maxUnavailable in percent', budget({ maxUnavailable: '60%' }), 3, 1, 1],
    ['an evicted pod', budget({ minAvailable: 1 }, evicted), 3, 0, 1],
    ['an unknown scale', budget({ maxUnavailable: 1 }), 'found no controllers', 0, 0],
  ] as const) {
    const [write] = planBudget({ budget: object, pods, scale, nowMilliseconds });
    const status = { disruptionsAllowed: allowed, desiredHealthy: healthy };
    t.match(write, { object: { status } }, name);
  }
  const [kept] = planBudget({
    budget: budget({ minAvailable: 1 }, evicted),
    pods,
    scale: 3,
    nowMilliseconds,
  });
  t.match(kept, { object: { status: { disruptedPods: { a: String } } } });
  t.notMatch(kept, { object: { status: { disruptedPods: { gone: String } } } });
});

t.test('a budget protects the last ready pods of a Deployment from evictions', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  runWorkloads(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  const selector = { matchLabels: labels };
  await client.create(resources.deployments, {
    kind: 'Deployment',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd' },
    spec: { replicas: 2, selector, template },
  } as ApiObject);
  await client.create(resources.podDisruptionBudgets, {
    ...budget({ maxUnavailable: 1, selector }),
    metadata: { name: 'b', namespace: 'd' },
    status: {},
  } as ApiObject);
  const ref = { ...resources.podDisruptionBudgets, namespace: 'd', name: 'b' };
  await until('the budget counts the pods', async () => {
    const { expectedPods, disruptionsAllowed } = ((await client.get(ref)).status ?? {}) as Record<
      string,
      number
    >;
    return expectedPods === 2 && disruptionsAllowed === 0;
  });
  for (const { metadata } of (await client.list({ ...resources.pods, namespace: 'd' })).items) {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }];
    const at = { ...resources.pods, namespace: 'd', name: metadata.name ?? '', subresource: 'status' };
    await client.patch(at, { kind: 'merge', body: { status: { phase: 'Running', conditions } } });
  }
  await until('one pod may be evicted', async () => {
    const { disruptionsAllowed } = ((await client.get(ref)).status ?? {}) as Record<string, number>;
    return disruptionsAllowed === 1;
  });
});
