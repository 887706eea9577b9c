import t from 'tap';
import { empty } from '../../../testing/empty.ts';
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { SimulatedPod } from '../testing/simulated-pod.ts';
import { phaseOf } from './phase.ts';
import { planPod } from './plan-pod.ts';

const container = (name: string, more: Partial<Container> = {}): Container => ({ name, image: 'i', ...more });
const makePod = (spec: Partial<PodSpec>): SimulatedPod =>
  new SimulatedPod({ containers: [container('web')], restartPolicy: 'Always', ...spec });

function waitingReason(pod: SimulatedPod): string | undefined {
  return pod.status.containerStatuses?.[0]?.state?.waiting?.reason;
}

t.test('a pod starts its containers, and a deleted pod ends them and disappears', async (t) => {
  const pod = makePod({ containers: [container('web'), container('log')] });
  t.equal(pod.settle(), null);
  t.same(pod.history, ['sandbox 0', 'start web', 'start log']);
  t.has(pod.status, {
    phase: 'Running',
    podIP: '10.42.0.2',
    containerStatuses: [{ ready: true }, { ready: true }],
  });
  pod.delete();
  pod.settle();
  t.same(pod.history.slice(3), ['end web', 'end log', 'stop sandbox', 'remove files']);
  t.ok(pod.isGone);
  t.equal(pod.status.phase, 'Failed');
});

t.test(
  'a container that keeps failing restarts at once, and then after longer and longer pauses',
  async (t) => {
    const pod = makePod({});
    pod.settle();
    const pauses: number[] = [];
    for (let run = 0; run < 8; run += 1) {
      pod.exit('web', 1);
      const left = pod.settle() ?? 0;
      t.equal(waitingReason(pod), left === 0 ? undefined : 'CrashLoopBackOff');
      t.equal(pod.status.phase, 'Running');
      pauses.push(left / 1000);
      pod.wait(left);
      pod.settle();
    }
    t.same(pauses, [0, 10, 20, 40, 80, 160, 300, 300]);
    t.match(pod.status.containerStatuses, [{ restartCount: 8, lastState: { terminated: { exitCode: 1 } } }]);
    pod.wait(600_000);
    pod.exit('web', 1);
    t.equal(pod.settle(), null, 'a long run ends the back-off');
  },
);

t.test('init containers run one after the other, and again in a new sandbox', async (t) => {
  const pod = makePod({ initContainers: [container('first'), container('second')] });
  pod.settle();
  t.match(pod.status, {
    phase: 'Pending',
    containerStatuses: [{ state: { waiting: { reason: 'PodInitializing' } } }],
  });
  pod.exit('first', 0);
  pod.settle();
  pod.exit('second', 1);
  pod.settle();
  pod.exit('second', 0);
  pod.settle();
  t.same(pod.history, ['sandbox 0', 'start first', 'start second', 'start second', 'start web']);
  t.equal(pod.status.phase, 'Running');
  pod.losePower();
  pod.settle();
  pod.exit('first', 0);
  pod.settle();
  pod.exit('second', 0);
  pod.settle();
  t.same(pod.history.slice(5), ['stop sandbox', 'sandbox 1', 'start first', 'start second', 'start web']);
  t.equal(pod.status.containerStatuses?.[0]?.restartCount, 1);
});

t.test('a sidecar starts before the other containers, and ends after them', async (t) => {
  const pod = makePod({
    initContainers: [container('proxy', { restartPolicy: 'Always' }), container('prepare')],
    restartPolicy: 'Never',
  });
  pod.settle();
  pod.exit('prepare', 0);
  pod.settle();
  pod.exit('proxy', 1);
  pod.settle();
  t.same(pod.history, ['sandbox 0', 'start proxy', 'start prepare', 'start web', 'start proxy']);
  pod.exit('web', 0);
  pod.settle();
  t.same(pod.history.slice(5), ['end proxy', 'stop sandbox']);
  t.equal(pod.status.phase, 'Succeeded');
});

t.test('the phase of a pod whose containers have ended depends on its restart policy', async (t) => {
  for (const [restartPolicy, exitCode, phase, starts] of [
    ['Never', 0, 'Succeeded', 1],
    ['Never', 3, 'Failed', 1],
    ['OnFailure', 0, 'Succeeded', 1],
    ['OnFailure', 3, 'Running', 2],
    ['Always', 0, 'Running', 2],
  ] as const) {
    const pod = makePod({ restartPolicy });
    pod.settle();
    pod.exit('web', exitCode);
    pod.settle();
    t.equal(pod.status.phase, phase, `${restartPolicy}, exit code ${exitCode}`);
    t.equal(pod.history.filter((line) => line === 'start web').length, starts);
  }
});

t.test(
  'after a power failure, a pod with restartPolicy Never fails, and finished containers of other pods do not run again',
  async (t) => {
    const never = makePod({ restartPolicy: 'Never' });
    never.settle();
    never.losePower();
    never.settle();
    t.match(never.status, {
      phase: 'Failed',
      containerStatuses: [{ state: { terminated: { exitCode: 255 } } }],
    });
    const job = makePod({ restartPolicy: 'OnFailure', containers: [container('done'), container('works')] });
    job.settle();
    job.exit('done', 0);
    job.settle();
    job.losePower();
    job.settle();
    t.same(job.history.slice(3), ['stop sandbox', 'sandbox 1', 'start works']);
  },
);

t.test('a container that fails its liveness probe is started again', async (t) => {
  const pod = makePod({});
  pod.settle();
  pod.probes.set(pod.idOf('web'), { started: true, alive: false, ready: false });
  pod.settle();
  t.same(pod.history, ['sandbox 0', 'start web', 'end web', 'start web']);
  t.match(pod.status.containerStatuses, [{ restartCount: 1, ready: true }]);
});

t.test(
  'a container is ready after its postStart hook, and the next container waits for the hook',
  async (t) => {
    const lifecycle = { postStart: { exec: { command: ['true'] } } };
    const pod = makePod({ containers: [container('proxy', { lifecycle }), container('web')] });
    pod.settle();
    t.same(pod.history, ['sandbox 0', 'start proxy']);
    t.match(pod.status.containerStatuses, [{ ready: false, started: false }, { ready: false }]);
    const containers = pod.seen.containers.map((run) => {
      return { ...run, state: 'created' as const, mayStartWithinMilliseconds: 7_000 };
    });
    const afterKill = { ...pod.seen, containers, startHooks: new Map() };
    t.same(planPod(afterKill).actions, [], 'it also waits for the start by an earlier agent');
    pod.startHooks.set(pod.idOf('proxy'), 'failed');
    pod.settle();
    t.same(pod.history.slice(2), ['end proxy', 'start proxy']);
    pod.startHooks.delete(pod.idOf('proxy'));
    pod.settle();
    t.same(pod.history.slice(4), ['start web']);
    t.match(pod.status.containerStatuses, [{ ready: true, started: true }, { ready: true }]);
  },
);

t.test('an evicted pod gets the phase Failed, but only after it has stopped', async (t) => {
  const pod = makePod({ restartPolicy: 'Never' });
  pod.settle();
  pod.end = { reason: 'Evicted', message: 'no memory', graceSeconds: 0 };
  pod.exit('web', 0);
  t.equal(phaseOf(pod.seen), 'Running');
  pod.settle();
  t.same(pod.history, ['sandbox 0', 'start web', 'stop sandbox']);
  t.match(pod.status, {
    phase: 'Failed',
    reason: 'Evicted',
    message: 'no memory',
    containerStatuses: [{ state: { terminated: { exitCode: 0 } } }],
  });
  t.ok(pod.status.conditions?.some(({ type, status }) => type === 'DisruptionTarget' && status === 'True'));
  t.match(pod.seen, { hasVolumes: false, containers: empty }, 'the disk space of the pod is free');
});

t.test('if a sandbox cannot start, the next try follows after a pause', async (t) => {
  const problem = { reason: 'FailedCreatePodSandBox', message: '', againInMilliseconds: 5_000 };
  t.same(planPod({ ...makePod({}).seen, problems: new Map([['', problem]]) }), {
    actions: [],
    againInMilliseconds: 5_000,
  });
});

t.test('only the last two runs of a container are kept', async (t) => {
  const pod = makePod({});
  pod.settle();
  for (let run = 0; run < 4; run += 1) {
    pod.exit('web', 1);
    pod.wait(pod.settle() ?? 0);
    pod.settle();
  }
  t.same(
    pod.seen.containers.map(({ restarts }) => restarts),
    [3, 4],
  );
});

t.test('an eviction frees the volumes before the API has the final status', async (t) => {
  const end = { reason: 'Evicted', message: '', graceSeconds: 0 };
  t.strictSame(planPod({ ...makePod({}).seen, end, hasVolumes: true }).actions, [{ kind: 'removeVolumes' }]);
});

t.test('a start that was interrupted is repeated, and does not count as a restart', async (t) => {
  const pod = makePod({ restartPolicy: 'Never' });
  pod.settle();
  const containers = pod.seen.containers.map((run) => ({ ...run, state: 'created' as const }));
  t.match(planPod({ ...pod.seen, containers }).actions, [
    { kind: 'removeContainer', containerId: containers[0]?.id },
    { kind: 'startContainer', restarts: 0 },
  ]);
  const starting = containers.map((run) => ({ ...run, mayStartWithinMilliseconds: 7_000 }));
  t.strictSame(
    planPod({ ...pod.seen, containers: starting }),
    { actions: [], againInMilliseconds: 7_000 },
    'but not while the engine may still finish it',
  );
});
