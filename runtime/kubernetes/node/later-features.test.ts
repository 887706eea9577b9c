/** Runs pods that use features of Kubernetes 1.33 to 1.36, with a real container engine. */
import t from 'tap';
import { until } from '../../testing/until.ts';
import type { PodStatus } from '../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../client/object-ref.ts';
import { withClient } from './engine/containerd-api.ts';
import { busyboxImage, whyNoContainers } from './engine/testing/engine.ts';
import { openNode } from './testing/open-node.ts';

t.setTimeout(300_000);

const readLimit = 'cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null';
const volumeMounts = [{ name: 'v', mountPath: '/v' }];
const withInit = (script: string) => ({
  volumes: [{ name: 'v', emptyDir: {} }],
  initContainers: [{ name: 'init', image: busyboxImage, command: ['sh', '-c', script], volumeMounts }],
});
const ruleOf = (action: string, code: number) => ({ action, exitCodes: { operator: 'In', values: [code] } });
const resizeOf = ({ conditions = [] }: PodStatus): string =>
  conditions.flatMap(({ type, reason }) => (type.startsWith('PodResize') ? (reason ?? type) : [])).join();

t.test('pods under Kubernetes 1.36', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  const untilStatus = (name: string, holds: (status: PodStatus) => boolean) =>
    until(
      `${name} has the expected status`,
      async () => {
        const status = await node.statusOf(name);
        if (holds(status)) return status;
        throw new Error(JSON.stringify(status));
      },
      40,
    );
  const resize = async (name: string, wanted: object, state = '') => {
    const body = { spec: { containers: [{ name: 'main', resources: wanted }] } };
    const ref = { ...resources.pods, namespace: 'd', name, subresource: 'resize' };
    const { metadata } = await node.api.patch(ref, { kind: 'strategic', body });
    const status = await untilStatus(
      name,
      (one) => one.observedGeneration === metadata.generation && resizeOf(one) === state,
    );
    return status.containerStatuses?.[0];
  };
  const { inMain } = node;

  t.test('a resize changes the cgroup, waits for room, and never kills for lack of memory', async (t) => {
    const main = { resources: { requests: { cpu: '900m', memory: '8Mi' }, limits: { memory: '64Mi' } } };
    const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
    await node.create('a', ['sleep', '999'], { main });
    await node.create('b', ['sleep', '999'], { main: { ...main, resizePolicy } });
    for (const name of ['a', 'b']) await node.untilPhase(name, 'Running');
    t.has(await resize('a', { limits: { memory: '96Mi' } }), { resources: { limits: { memory: '96Mi' } } });
    t.equal(await inMain('a', readLimit), String(96 << 20));
    await inMain('a', 'dd if=/dev/zero of=/dev/shm/held bs=1M count=30');
    t.has(await resize('a', { limits: { memory: '20Mi' } }, 'Error'), {
      resources: { limits: { memory: '96Mi' } },
    });
    await resize('a', { limits: { memory: '64Mi' } });
    await resize('a', { requests: { cpu: '3' } }, 'Infeasible');
    t.has(await resize('a', { requests: { cpu: '1500m' } }, 'Deferred'), {
      allocatedResources: { cpu: '900m' },
    });
    node.restartAgent();
    t.has(await resize('b', { requests: { cpu: '100m' } }), { restartCount: 0 });
    t.has(await untilStatus('a', (one) => resizeOf(one) === ''), {
      containerStatuses: [{ restartCount: 0, resources: { requests: { cpu: '1500m' } } }],
    });
    await resize('b', { limits: { memory: '32Mi' } });
    await node.untilMain('b', { restartCount: 1, ready: true });
    t.equal(await inMain('b', readLimit), String(32 << 20));
  });

  t.test('rules restart one container, or all from the first init container', async (t) => {
    const script = 'printf m >>/v/log; case $(cat /v/log) in im) exit 4;; imim) exit 0;; esac; exit 9';
    const spec = withInit('printf i >>/v/log');
    const sidecar = { name: 'side', image: busyboxImage, command: ['sleep', '999'], restartPolicy: 'Always' };
    const main = (action: string) => ({
      volumeMounts,
      restartPolicy: 'Never',
      restartPolicyRules: [ruleOf(action, 4)],
    });
    const initContainers = [...spec.initContainers, sidecar];
    await node.create('all', ['sh', '-c', script], {
      ...spec,
      initContainers,
      restartPolicy: 'Never',
      main: main('RestartAllContainers'),
    });
    await node.create('one', ['sh', '-c', script], { ...spec, main: main('Restart') });
    t.has(await untilStatus('all', ({ phase }) => phase === 'Succeeded'), {
      initContainerStatuses: [{ restartCount: 1 }, { restartCount: 1 }],
    });
    t.has(await untilStatus('one', ({ phase }) => phase === 'Failed'), {
      containerStatuses: [{ restartCount: 1, state: { terminated: { exitCode: 9 } } }],
    });
  });

  t.test('a container gets the limit of its pod, a variable from a file, and any host name', async (t) => {
    const env = [
      { name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'env', key: 'K' } } },
      { name: 'B', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } },
    ];
    const spec = {
      ...withInit(`echo "K='from init'" >/v/env`),
      resources: { limits: { memory: '48Mi' } },
      hostnameOverride: 'till.example.net',
      main: { env },
    };
    t.equal(
      await node.output('whole', `echo $A $B $(hostname) $(${readLimit})`, spec),
      `from init 48 till.example.net ${48 << 20}`,
    );
  });

  t.test('an image is a read-only volume, which holds its layers only as long as the pod runs', async (t) => {
    const spec = { volumes: [{ name: 'v', image: { reference: busyboxImage } }], main: { volumeMounts } };
    t.match(
      await node.output('image', 'find /v -name busybox -type f; touch /v/new', spec),
      /^\/v\/.*busybox\n.*Read-only/s,
    );
    await until('the lease is gone', async () => {
      const { leases } = await withClient(node.engine.containerd.socket, (api) => api.call('listLeases', {}));
      return !leases.some(({ id }) => id.startsWith('trivet-volumes-'));
    });
  });
});
