import t from 'tap';
import type { MetricSpec } from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import type { DiscoveredResource } from '../../kubernetes/client/discover.ts';
import { readMetric } from './read-metrics.ts';

const target = { type: 'Value' };
const metric = { name: 'hits', selector: { matchLabels: { verb: 'GET' } } };

async function read(source: Omit<MetricSpec, 'type'>, items: readonly object[]) {
  let url = '';
  const reading = await readMetric(
    { type: '', ...source },
    {
      namespace: 'd',
      selector: 'app=web',
      findResource: async ({ kind, apiVersion = '' }) =>
        ({ group: apiVersion.split('/')[0], resource: `${kind.toLowerCase()}s` }) as DiscoveredResource,
      client: {
        document: async (path, _, more) => {
          url = [path, ...Object.entries(more?.query ?? {}).flat()].join(' ');
          return { preferredVersion: { version: 'v9' }, items };
        },
      },
    },
  );
  return { url, ...reading, ...(reading.kind === 'pods' && { samples: [...reading.samples] }) };
}

t.test('readMetric asks adapters for metrics of pods, of objects and from outside', async (t) => {
  const items = [{ describedObject: { name: 'a' }, value: '1500m' }];
  const custom = '/apis/custom.metrics.k8s.io/v9/namespaces/d';
  t.has(await read({ pods: { metric, target } }, items), {
    url: `${custom}/pods/*/hits labelSelector app=web metricLabelSelector verb=GET`,
    samples: [['a', { value: 1500 }]],
  });
  for (const [describedObject, path] of [
    [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' }, 'deployments.apps/a'],
    [{ kind: 'Namespace', name: 'other' }, 'metrics'],
  ] as const)
    t.has(await read({ object: { metric, target, describedObject } }, items), {
      url: `${custom}/${path}/hits metricLabelSelector verb=GET`,
      value: 1500,
    });
  t.has(await read({ external: { metric, target } }, [...items, { value: 2 }]), {
    url: '/apis/external.metrics.k8s.io/v9/namespaces/d/hits labelSelector verb=GET',
    value: 3500,
  });
  for (const broken of [[], [{}], [{ value: 'NaN' }]])
    t.has(await read({ external: { metric, target } }, broken), { kind: 'failed' }, 'no value is not 0');
});

t.test('readMetric adds up containers, and skips rates of a very short window', async (t) => {
  const containers = ['main', 'side'].map((name) => ({ name, usage: { cpu: '2000000n' } }));
  const items = ['1s', '15s'].map((window) => ({
    metadata: { name: window },
    timestamp: '1970-01-01T00:01:00Z',
    window,
    containers,
  }));
  const cpu = { name: 'cpu', target };
  t.has(await read({ resource: cpu }, items), {
    samples: [['15s', { value: 4, sinceMilliseconds: 45_000 }]],
  });
  t.has(await read({ containerResource: { ...cpu, container: 'side' } }, items), {
    samples: [['15s', { value: 2 }]],
  });
  t.has(await read({ containerResource: { ...cpu, container: 'typo' } }, items), {
    message: 'no pod runs this container',
  });
});
