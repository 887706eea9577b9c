import t from 'tap';
import { amountOf } from './autoscaler.ts';
import { recommend } from './recommend.ts';

t.test('each direction can have its own tolerance', async (t) => {
  const metric = {
    type: 'External',
    external: { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '1' } },
  };
  const spec = { behavior: { scaleUp: { tolerance: '10m' } } };
  const workload = { spec, replicas: 100, existing: 100, pods: [], wallMilliseconds: 0 };
  t.has(recommend(metric, { kind: 'total', value: amountOf('105') }, workload), { replicas: 105 });
  t.has(recommend(metric, { kind: 'total', value: amountOf('95') }, workload), { replicas: 100 });
});
