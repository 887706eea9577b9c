/** Evicts real pods that use too much memory or disk space, and ends a pod at its deadline. */
import t from 'tap';
import { type Clock, realClock } from '../../../base/clock.ts';
import { until } from '../../../testing/until.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { resources } from '../../client/object-ref.ts';
import { serveLog } from '../connections/local-pods.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { createClaim } from '../testing/create-claim.ts';
import { openNode } from '../testing/open-node.ts';
import type { MachineState } from './machine-state.ts';

t.setTimeout(180_000);

t.test('the agent ends pods with a real containerd', { skip: whyNoContainers() }, async (t) => {
  let state: MachineState = {
    availableMemoryBytes: 1e9,
    minMemoryBytes: 1e8,
    usedDisk: 0.5,
    freeInodes: 1,
    diskBytes: 1e10,
  };
  // Measure more often than usual.
  const clock: Clock = { ...realClock, after: (ms, run) => realClock.after(Math.min(ms, 500), run) };
  const node = await openNode(t, { readState: () => state, clock });
  const untilFailed = async (name: string, reason: string, message: RegExp) => {
    await node.untilPhase(name, 'Failed');
    t.match(await node.statusOf(name), { reason, message });
  };

  t.test('a pod is evicted when the memory of the node is nearly full', async (t) => {
    // The shell keeps 40 MB in a variable.
    const fill = 'x=$(head -c 40000000 /dev/zero | tr "\\\\0" x); echo full; while true; do sleep 1; done';
    await node.create('large', ['sh', '-c', fill]);
    await node.create('small', ['sleep', '1000']);
    await node.untilPhase('small', 'Running');
    await until('the memory is full', async () => (await node.logOf('large')).includes('full'), 30);
    state = { ...state, availableMemoryBytes: 5e7 };
    await until(
      'a pod is evicted',
      async () => (await node.events()).some((text) => /low on/.test(text)),
      20,
    );
    state = { ...state, availableMemoryBytes: 1e9 };
    await untilFailed('large', 'Evicted', /low on resource: memory\. .* available: 48Mi/);
    t.equal((await node.statusOf('small')).phase, 'Running');
  });

  t.test('a pod ends at its deadline, and a pod with an unsafe sysctl never starts', async () => {
    await node.create('long', ['sleep', '1000'], { activeDeadlineSeconds: 2 });
    await untilFailed('long', 'DeadlineExceeded', /longer than the specified deadline/);
    const sysctls = [{ name: 'kernel.msgmax', value: '1' }];
    await node.create('unsafe', ['sleep', '1000'], { securityContext: { sysctls } });
    await untilFailed('unsafe', 'SysctlForbidden', /kernel\.msgmax/);
  });
});

t.test('a pod is evicted if its volume is too large', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  await node.create('writer', ['sh', '-c', 'echo begin; head -c 3000000 /dev/zero >/data/file; sleep 1000'], {
    volumes: [{ name: 'data', emptyDir: { sizeLimit: '1Mi' } }],
    main: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
  });
  await until('the pod is evicted', async () => (await node.statusOf('writer')).reason === 'Evicted', 60);
  t.match(await node.statusOf('writer'), { message: /volume "data" exceeds the limit "1Mi"/ });
  await until('the containers are removed', async () => {
    const { containers } = await node.engine.client.listContainers({});
    return containers.length === 0;
  });
  t.match(await node.statusOf('writer'), {
    phase: 'Failed',
    containerStatuses: [{ state: { terminated: { exitCode: 137, reason: 'Error' } } }],
  });
  const pod = (await node.api.get({ ...resources.pods, namespace: 'd', name: 'writer' })) as unknown as Pod;
  const local = { engine: node.engine.client, directories: node.directories, nowMilliseconds: Date.now };
  const request = { query: new URLSearchParams() } as unknown as HttpRequest;
  t.equal((await serveLog(local, pod, request)).code, 200, 'the log stays');
});

t.test(
  'a full disk costs finished containers, but no pod that frees nothing',
  { skip: whyNoContainers() },
  async (t) => {
    const state = {
      availableMemoryBytes: 1e9,
      minMemoryBytes: 1e8,
      usedDisk: 0.5,
      freeInodes: 1,
      diskBytes: 1e9,
    };
    const clock: Clock = { ...realClock, after: (ms, run) => realClock.after(Math.min(ms, 500), run) };
    const node = await openNode(t, { readState: () => state, clock });
    await createClaim(node);
    const command = ['sh', '-c', 'head -c 41943040 /dev/zero >/data/file; echo full; sleep 1000'];
    const main = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
    const volumes = [
      { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
      { name: 'unused', emptyDir: {} },
    ];
    await node.create('db', command, { main, volumes });
    await node.output('job', 'echo done');
    await until(
      'the claim is full',
      async () => (await node.logOf('db').catch(() => '')).includes('full'),
      30,
    );
    state.usedDisk = 0.93;
    await node.untilEvent(/ClaimFillsDisk: .*PVC d\/data uses 40Mi/);
    t.equal((await node.engine.client.listContainers({})).containers.length, 1);
    await node.create('filler', command, { main, volumes: [{ name: 'data', emptyDir: {} }] });
    await node.untilPhase('filler', 'Failed');
    t.equal((await node.statusOf('db')).phase, 'Running');
    t.match(await node.statusOf('job'), {
      phase: 'Succeeded',
      containerStatuses: [{ state: { terminated: { exitCode: 0 } } }],
    });
    t.match(await node.logOf('job'), 'done');
  },
);
