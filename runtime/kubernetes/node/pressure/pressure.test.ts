import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { refusePod } from '../admission/refuse-pod.ts';
import { chooseVictim, type PodUse } from './choose-victim.ts';
import { exceededDiskLimit } from './pod-disk-limits.ts';
import { PodEnds } from './pod-ends.ts';

t.test('chooseVictim first chooses pods that exceed their requests, and never critical pods', async (t) => {
  const use = (uid: string, priority: number, usedBytes: number, requestedBytes: number): PodUse => ({
    uid,
    priority,
    usedBytes,
    requestedBytes,
  });
  const pods = [
    use('modest', 0, 90, 100),
    use('important', 10, 900, 100),
    use('greedy', 0, 300, 100),
    use('small', 0, 150, 100),
    use('critical', 2_000_000_000, 5000, 0),
  ];
  const order: string[] = [];
  for (let left = pods; ;) {
    const victim = chooseVictim(left, { minBytes: 1, minTotalBytes: 0 });
    if (victim === null) break;
    order.push(victim.uid);
    left = left.filter((one) => one !== victim);
  }
  t.same(order, ['greedy', 'small', 'important', 'modest']);
});

t.test('exceededDiskLimit names the volume or container that is too large', async (t) => {
  const limits = { 'ephemeral-storage': '1Mi' };
  const pod: Pod = {
    spec: {
      containers: [{ name: 'a', resources: { limits } }],
      volumes: [
        { name: 'v', emptyDir: { sizeLimit: '1k' } },
        { name: 'free', emptyDir: {} },
      ],
    },
  };
  const of = (container: number, volume: number, free: number) =>
    exceededDiskLimit(pod, {
      containers: new Map([['a', container]]),
      volumes: new Map([
        ['v', volume],
        ['free', free],
      ]),
    });
  t.equal(of(500_000, 1000, 500_000), null);
  t.match(of(0, 1001, 0), /EmptyDir volume "v" exceeds the limit "1k"/);
  t.match(of(2 ** 20 + 1, 0, 0), /Container a exceeded/);
  t.match(of(500_000, 0, 600_000), /total limit/);
});

t.test('when the clock jumps, the deadline of a pod stays the same', async (t) => {
  const clock = fakeClock();
  const created = clock.wallNow();
  let offsetMilliseconds = -created;
  const ends = new PodEnds({ ...clock, wallNow: () => clock.wallNow() + offsetMilliseconds });
  const pod = (startMilliseconds: number): Pod => ({
    metadata: { uid: 'u', creationTimestamp: new Date(created).toISOString() },
    spec: { containers: [], activeDeadlineSeconds: 100 },
    status: { startTime: new Date(startMilliseconds).toISOString() },
  });
  t.equal(ends.inMilliseconds(pod(0)), 100_000, 'the clock begins in 1970');
  await clock.advance(60_000);
  offsetMilliseconds = 0;
  t.equal(ends.inMilliseconds(pod(0)), 40_000, 'now the clock is right');
  ends.forget('u');
  t.equal(ends.inMilliseconds(pod(0)), 40_000, 'the agent was restarted');
  t.equal(ends.of(pod(0)), null);
  await clock.advance(40_000);
  t.match(ends.of(pod(0)), { reason: 'DeadlineExceeded' });
});

t.test('refusePod says which setting is not allowed', async (t) => {
  const of = (name: string, more = {}) =>
    refusePod({ spec: { containers: [], securityContext: { sysctls: [{ name, value: '1' }] }, ...more } }, [])
      ?.message;
  t.equal(of('net.ipv4.tcp_syncookies'), undefined);
  t.match(of('kernel.msgmax'), /"kernel.msgmax" can harm/);
  t.match(of('net/ipv4/tcp_syncookies', { hostNetwork: true }), /not allowed with hostNetwork/);
  const securityContext = { appArmorProfile: { type: 'Localhost', localhostProfile: 'own' } };
  t.match(
    refusePod({ spec: { containers: [{ name: 'a', securityContext }] } }, [])?.message,
    /profile "own"/,
  );
  t.match(refusePod({ spec: { containers: [], os: { name: 'windows' } } }, []), {
    reason: 'PodOSNotSupported',
  });
});

t.test('refusePod refuses a pod whose host port an earlier pod uses', async (t) => {
  const withPort = (name: string, port: object) => ({
    metadata: { namespace: 'd', name },
    spec: { containers: [{ name: 'c', ports: [{ containerPort: 80, ...port }] }] },
  });
  const earlier = [withPort('web', { hostPort: 8080, hostIP: '192.0.2.1' })];
  const refused = refusePod(withPort('new', { hostPort: 8080 }), earlier);
  t.match(refused, { reason: 'NodePorts', message: /the pod d\/web already uses port 8080\/TCP/ });
  t.equal(refusePod(withPort('new', { hostPort: 8080, protocol: 'UDP' }), earlier), null);
  t.equal(refusePod(withPort('new', { hostPort: 8080, hostIP: '192.0.2.2' }), earlier), null);
  t.equal(refusePod(withPort('new', {}), earlier), null);
});

t.test('the disk limit of an init container is enforced', async (t) => {
  const initContainers = [{ name: 'init', resources: { limits: { 'ephemeral-storage': '1Ki' } } }];
  const pod = { spec: { initContainers, containers: [{ name: 'main' }] } };
  const use = (name: string) => ({ containers: new Map([[name, 2_000]]), volumes: new Map() });
  t.match(exceededDiskLimit(pod, use('init')), 'Container init exceeded');
  t.equal(exceededDiskLimit(pod, use('main')), null);
});
