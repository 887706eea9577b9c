import t from 'tap';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { explainPods } from './explain-pod.ts';

t.test('a power cut is no crash of the application', async (t) => {
  const explain = (phase: string, reason: string) => {
    const containerStatuses = [{ name: 'app', state: { terminated: { exitCode: 137, reason } } }];
    return explainPods([{ metadata: { name: 'web' }, status: { phase, containerStatuses } } as Pod]);
  };
  t.match(explain('Running', 'ContainerStatusUnknown'), { advice: /was interrupted/, hasFailed: false });
  t.match(explain('Failed', 'ContainerStatusUnknown'), { advice: /was interrupted/, hasFailed: true });
  t.match(explain('Running', 'Error'), { advice: /exit code 137/, hasFailed: true });
});
