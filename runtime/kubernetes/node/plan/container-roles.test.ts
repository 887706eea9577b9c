/** Follows init containers, sidecars and ephemeral containers through plans and statuses. */
import t from 'tap';
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { SimulatedPod } from '../testing/simulated-pod.ts';
import { reportedPhase } from './phase.ts';

const container = (name: string, more: Partial<Container> = {}): Container => ({ name, image: 'i', ...more });
const proxy = container('proxy', { restartPolicy: 'Always' });
const initializing = { state: { waiting: { reason: 'PodInitializing' } } };

function startPod(spec: Partial<PodSpec>): SimulatedPod {
  const pod = new SimulatedPod({ containers: [container('web')], restartPolicy: 'Always', ...spec });
  pod.settle();
  return pod;
}

function exit(pod: SimulatedPod, name: string, ...exitCodes: readonly number[]): void {
  for (const exitCode of exitCodes) {
    pod.exit(name, exitCode);
    pod.settle();
  }
}

const conditionOf = ({ status }: SimulatedPod, type: string) =>
  status.conditions?.find((one) => one.type === type);

t.test('containers behind an init container wait, even after the pod has failed', async (t) => {
  const pod = startPod({ restartPolicy: 'Never', initContainers: [container('one'), container('two')] });
  t.match(pod.status.initContainerStatuses, [{ ready: false, started: true }, initializing]);
  t.equal(conditionOf(pod, 'Initialized')?.message, 'containers with incomplete status: [one two]');
  exit(pod, 'one', 1);
  t.match(pod.status, {
    phase: 'Failed',
    initContainerStatuses: [Object, initializing],
    containerStatuses: [initializing],
  });
});

t.test('an init container that succeeds at the second try is complete', async (t) => {
  const pod = startPod({ initContainers: [container('one')] });
  exit(pod, 'one', 1, 0);
  t.match(pod.status.initContainerStatuses, [{ ready: true, state: { terminated: { exitCode: 0 } } }]);
});

t.test('a failing sidecar makes its pod unready, but other containers still restart', async (t) => {
  const pod = startPod({ initContainers: [proxy] });
  exit(pod, 'proxy', 0, 0);
  t.match(conditionOf(pod, 'Ready'), { status: 'False', message: '[proxy]' });
  exit(pod, 'web', 1);
  t.match(pod.status.containerStatuses, [{ restartCount: 1, ready: true }]);
});

t.test('a pod is finished only after its sidecars have ended', async (t) => {
  const pod = startPod({ restartPolicy: 'Never', initContainers: [proxy] });
  pod.exit('web', 0);
  t.equal(reportedPhase(pod.seen), 'Running');
  pod.settle();
  t.equal(pod.status.phase, 'Succeeded');
});

t.test('an ephemeral container starts during initialization, and only once', async (t) => {
  const pod = startPod({ initContainers: [container('one')] });
  pod.change({ ephemeralContainers: [container('debug')] });
  pod.settle();
  exit(pod, 'debug', 1);
  t.same(pod.history, ['sandbox 0', 'start one', 'start debug']);
});

t.test('a failed probe restarts a container that exits with 0, unless the policy is Never', async (t) => {
  for (const [restartPolicy, restartCount] of [
    ['OnFailure', 1],
    ['Never', 0],
  ] as const) {
    const pod = startPod({ restartPolicy });
    pod.exitCodeOnTerm = 0;
    pod.probes.set(pod.idOf('web'), { started: true, alive: false, ready: true });
    pod.settle();
    t.match(pod.status.containerStatuses, [{ restartCount }], restartPolicy);
  }
});

t.test('a new image starts at once, under every policy and during a back-off', async (t) => {
  const crashing = startPod({});
  exit(crashing, 'web', 1, 1);
  for (const pod of [crashing, startPod({ restartPolicy: 'Never' })]) {
    pod.change({ containers: [container('web', { image: 'new' })] });
    pod.settle();
    t.match(pod.status, { phase: 'Running', containerStatuses: [{ image: 'new', ready: true }] });
  }
});
