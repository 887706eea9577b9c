import t from 'tap';
import { explainPods } from './explain-pod.ts';

t.test('a power cut is no crash of the application', async (t) => {
  const explain = (phase: string, reason: string) => {
    const container = { name: 'app', ready: false, restartCount: 0, image: 'app', imageID: '' };
    const containerStatuses = [{ ...container, state: { terminated: { exitCode: 137, reason } } }];
    return explainPods([{ metadata: { name: 'web' }, status: { phase, containerStatuses } }]);
  };
  t.match(explain('Running', 'ContainerStatusUnknown'), { advice: /was interrupted/, hasFailed: false });
  t.match(explain('Failed', 'ContainerStatusUnknown'), { advice: /was interrupted/, hasFailed: true });
  t.match(explain('Running', 'Error'), { advice: /exit code 137/, hasFailed: true });
});

t.test('the exit code 255 after a restart of the machine is no crash either', async (t) => {
  const explain = (reason: string, isLooping: boolean) => {
    const ended = { terminated: { exitCode: 255, reason } };
    const states = isLooping
      ? { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: ended }
      : { state: ended };
    const container = { name: 'app', ready: false, restartCount: 2, image: 'app', imageID: '', ...states };
    return explainPods([{ status: { phase: 'Running', containerStatuses: [container] } }]);
  };
  for (const isLooping of [false, true]) {
    t.match(explain('Unknown', isLooping), { advice: /was interrupted/, hasFailed: false });
    t.match(explain('Error', isLooping), { advice: /exit code 255/, hasFailed: true });
  }
});
