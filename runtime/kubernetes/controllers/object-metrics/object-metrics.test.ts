import t from 'tap';
import { formatMetrics } from '../../apiserver/metrics/metric-page.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, openCluster } from '../testing/open-cluster.ts';
import { objectMetrics } from './object-metrics.ts';

t.test('objectMetrics describes the objects of all pages', async (t) => {
  const { client } = await openCluster(t);
  await Promise.all(
    Array.from({ length: 101 }, (_, index) => client.create(resources.namespaces, namespaceOf(`n${index}`))),
  );
  const metadata = { namespace: 'n0', name: 'a' };
  const containers = [{ name: 'c', image: 'i', resources: { limits: { cpu: '250m', memory: '1Mi' } } }];
  const spec = { containers, restartPolicy: 'Never' } as const;
  const pod = await client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec });
  const containerStatuses = [
    {
      name: 'c',
      ready: false,
      image: 'i',
      imageID: '',
      restartCount: 3,
      state: { waiting: { reason: 'a"\nb' } },
    },
  ];
  await client.update(resources.pods, { ...pod, status: { ...pod.status, containerStatuses } }, 'status');
  await client.create(resources.jobs, {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    spec: { template: { spec } },
  });

  const page = Buffer.concat(await formatMetrics(await objectMetrics(client))).toString();
  const own = `namespace="n0",pod="a",uid="${pod.metadata.uid}"`;
  for (const line of [
    `kube_pod_status_phase{${own},phase="Pending"} 1`,
    `kube_pod_status_phase{${own},phase="Running"} 0`,
    `kube_pod_owner{${own}} 1`,
    `kube_pod_container_resource_limits{${own},container="c",resource="cpu",unit="core"} 0.25`,
    `kube_pod_container_resource_requests{${own},container="c",resource="memory",unit="byte"} 1048576`,
    '# TYPE kube_pod_container_status_restarts_total counter',
    `kube_pod_container_status_restarts_total{${own},container="c"} 3`,
    `kube_pod_container_status_waiting_reason{${own},container="c",reason="a\\"\\nb"} 1`,
    'kube_job_status_active{namespace="n0",job_name="a"} 0',
  ])
    t.ok(page.includes(`${line}\n`), line);
  t.equal(page.match(/^kube_namespace_created\{namespace="n\d+"\}/gm)?.length, 101);
  t.notMatch(page, /NaN|undefined|kube_pod_start_time/);
});
