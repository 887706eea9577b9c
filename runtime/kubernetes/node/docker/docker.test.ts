/** The parts of Docker's life cycle that need no engine. `like-docker.long.test.ts` compares with Docker. */
import { mkdirSync } from 'node:fs';
import t from 'tap';
import { type DockerRules, dockerAnnotation } from '../../api/docker-rules.ts';
import { refusePod } from '../admission/refuse-pod.ts';
import { podPathsOf } from '../pods/paths.ts';
import { containerStatus } from '../status/container-status.ts';
import { SimulatedPod } from '../testing/simulated-pod.ts';
import { isFinishedRun } from './finished-runs.ts';
import { findUnkeptData } from './unkept-data.ts';

const annotationsOf = (rules: DockerRules) => ({ [dockerAnnotation]: JSON.stringify(rules) });
const spec = { containers: [{ name: 'a', image: 'a' }] };

function startService(): SimulatedPod {
  const pod = new SimulatedPod(spec, annotationsOf({ containers: { a: { mayFinish: true } } }));
  pod.settle();
  return pod;
}

function directoriesIn(pods: string) {
  mkdirSync(`${pods}/u/containers/a`, { recursive: true });
  mkdirSync(`${pods}/u/layers`);
  return { pods, logs: pods, kubelet: pods };
}

t.test('pauses grow to a minute, and a run of ten seconds resets them', async (t) => {
  const pod = startService();
  const pauseAfter = (milliseconds: number): number => {
    pod.wait(milliseconds);
    pod.exit('a', 1);
    const pause = pod.settle() ?? 0;
    pod.wait(pause);
    pod.settle();
    return pause;
  };
  const pauses = Array.from({ length: 12 }, () => pauseAfter(1_000));
  t.strictSame([...pauses.slice(0, 4), pauses.at(-1)], [0, 200, 400, 800, 60_000]);
  t.equal(pauseAfter(10_000), 0);
});

t.test('a worker stays ready between its turns, but not after a stop or a boot', async (t) => {
  const isReadyAfter = (milliseconds: number, code: number, event?: 'stop' | 'boot') => {
    const pod = startService();
    pod.wait(milliseconds);
    pod.exit('a', code, event === 'stop');
    if (event === 'boot') pod.losePower();
    return containerStatus(pod.seen, spec.containers[0]!).ready;
  };
  t.ok(isReadyAfter(15_000, 0));
  t.notOk(isReadyAfter(15_000, 1));
  t.notOk(isReadyAfter(1_000, 0));
  t.notOk(isReadyAfter(15_000, 0, 'stop'));
  t.notOk(isReadyAfter(15_000, 0, 'boot'));
});

t.test('a run is finished only if it has ended well by itself, while its sandbox lived', async (t) => {
  const directories = directoriesIn(t.testdir());
  const judge = ({ seen }: SimulatedPod) =>
    isFinishedRun(seen, seen.containers[0]!, podPathsOf(directories, seen.pod));
  const ended = (code: number, mustRestart = false): SimulatedPod => {
    const pod = startService();
    pod.exit('a', code, mustRestart);
    return pod;
  };
  t.notOk(judge(ended(1)));
  t.notOk(judge(ended(0, true)), 'the node has stopped it');
  const [unseen, seen] = [ended(0), ended(0)];
  unseen.losePower();
  t.notOk(judge(unseen), 'it may have ended with the machine');
  t.ok(judge(seen));
  seen.losePower();
  t.ok(judge(seen), 'the next boot knows it');
});

t.test('a node refuses an invalid annotation, and sysctls of the machine', async (t) => {
  const refuse = (sysctls: Record<string, string>, hostNetwork = false) =>
    refusePod(
      {
        metadata: { annotations: annotationsOf({ containers: {}, sysctls }) },
        spec: { ...spec, hostNetwork },
      },
      [],
    )?.reason;
  t.equal(refuse({ 'net.ipv4.ip_forward': '1' }), undefined);
  t.equal(refuse({ 'net.ipv4.ip_forward': '1' }, true), 'SysctlForbidden');
  t.equal(refuse({ 'kernel.core_pattern': '|x' }), 'InvalidAnnotation');
});

t.test('databases and later writes are data, but settings, logs and caches are not', async (t) => {
  const directories = directoriesIn(t.testdir());
  const pod = startService();
  const wallNow = () => pod.seen.containers[0]!.startedMs + 300_000;
  const find = async (age: number, file: string) => {
    const ask = async () => ({ text: `${age} /a/0f/fs${file}\n` });
    return (await findUnkeptData({ directories, ask, clock: { wallNow } }, pod.seen.pod))?.title;
  };
  t.equal(await find(5, '/app/sales.csv'), 'The service a writes "/app/sales.csv" outside of its volumes.');
  t.match(await find(299, '/app/till.db'), /till.db/);
  t.equal(await find(299, '/app/settings.json'), undefined);
  for (const file of ['/tmp/x.db', '/var/log/x', '/root/.cache/x', '/app/x.log', '/etc/x'])
    t.equal(await find(5, file), undefined, file);
});

function startBehindVpn(): SimulatedPod {
  const initContainers = [
    { name: 'prepare', image: 'a' },
    { name: 'vpn', image: 'a', restartPolicy: 'Always' },
  ];
  const pod = new SimulatedPod({ ...spec, initContainers });
  pod.settle();
  pod.exit('prepare', 0);
  pod.settle();
  pod.history.length = 0;
  pod.askToRestart();
  return pod;
}

t.test('a restart ends a sidecar last, and begins with the first init container', async (t) => {
  const pod = startBehindVpn();
  pod.settle();
  pod.exit('prepare', 0);
  t.equal(pod.settle(), null);
  t.strictSame(pod.history, ['end a', 'end vpn', 'start prepare', 'start vpn', 'start a']);
});

t.test('a stopped pod starts nothing, not even after a power cut, and keeps its place', async (t) => {
  const pod = startBehindVpn();
  pod.isStopped = true;
  pod.settle();
  pod.losePower();
  pod.settle();
  t.strictSame(pod.history, ['end a', 'end vpn']);
  t.match(pod.status, {
    phase: 'Running',
    containerStatuses: [{ state: { waiting: { reason: 'Stopped' } } }],
  });
  pod.isStopped = false;
  pod.settle();
  t.equal(pod.history.at(-1), 'start prepare');
});

t.test('a program that changes its network gets a new one for each run, after its pause', async (t) => {
  const containers = ['vpn', 'a'].map((name) => ({ name, image: 'a' }));
  const pod = new SimulatedPod(
    { containers },
    annotationsOf({ containers: { vpn: { needsNewNetwork: true } } }),
  );
  pod.settle();
  pod.history.length = 0;
  pod.exit('vpn', 1);
  pod.settle();
  t.strictSame(pod.history, ['end a', 'stop sandbox', 'stop sandbox', 'sandbox 1', 'start vpn', 'start a']);
  pod.exit('vpn', 1);
  t.equal(pod.settle(), 200);
  pod.wait(200);
  pod.settle();
  t.equal(pod.history.at(-3), 'sandbox 2');
});
