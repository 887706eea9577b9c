import t from 'tap';
import { until } from '../../testing/until.ts';
import { formatMetrics } from '../apiserver/metrics/metric-page.ts';
import { clientMetrics } from '../client/client-metrics.ts';
import { resources } from '../client/object-ref.ts';
import { openScheduler } from './testing/open-scheduler.ts';

t.test('the scheduler counts waiting pods, attempts and its requests', async (t) => {
  const { client, metrics } = await openScheduler(t);
  const pageWith = (line: string) =>
    until(line, async () => {
      const page = Buffer.concat(
        await formatMetrics([...metrics, ...clientMetrics('kube-scheduler')]),
      ).toString();
      return page.includes(line) && page;
    });
  const spec = { containers: [{ name: 'c', image: 'i' }] };
  await client.create(resources.pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'd', name: 'a' },
    spec,
  });
  t.match(await pageWith('scheduler_pending_pods{queue="unschedulable"} 1'), 'result="unschedulable"} 1');
  const status = { allocatable: { pods: '1' } };
  await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' }, status });
  const page = await pageWith(
    'scheduler_schedule_attempts_total{profile="default-scheduler",result="scheduled"} 1',
  );
  t.match(page, 'scheduler_pending_pods{queue="unschedulable"} 0');
  t.match(page, /scheduler_pod_scheduling_sli_duration_seconds_count\{attempts="\d"\} 1/);
  t.match(page, /rest_client_requests_total\{code="201",host="in-process",method="POST"\} [1-9]/);
});
