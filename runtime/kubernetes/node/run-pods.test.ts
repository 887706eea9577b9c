/** Runs pods with a real API server and a real container engine. */
import t from 'tap';
import { until } from '../../testing/until.ts';
import { resources } from '../client/object-ref.ts';
import { busyboxImage, whyNoContainers } from './engine/testing/engine.ts';
import { openNode } from './testing/open-node.ts';

t.setTimeout(180_000);

t.test('the agent runs pods with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  const { create, statusOf, untilPhase, untilMain, logOf } = node;

  t.test('a pod runs, and disappears after its deletion', async (t) => {
    await create('web', ['sh', '-c', 'echo hello; exec sleep 1000']);
    await untilPhase('web', 'Running');
    t.match(await statusOf('web'), {
      hostIP: /^192\.0\.2\.1$/,
      containerStatuses: [{ ready: true, restartCount: 0, image: busyboxImage, state: { running: Object } }],
    });
    await until('the log has the line', async () => (await logOf('web')).includes('stdout F hello\n'));
    await node.remove('web');
    await until('the pod is gone', () => node.isGone('web'), 20);
    t.same((await node.engine.client.listPodSandbox({})).items, []);
  });

  t.test('a container reads a ConfigMap and its pod’s name, and the status has its exit code', async (t) => {
    await node.createObject(resources.configMaps, {
      kind: 'ConfigMap',
      metadata: { name: 'settings' },
      data: { mode: 'fast' },
    });
    await create(
      'job',
      ['sh', '-c', 'cat /etc/settings/mode; echo " $NAME"; echo done >/dev/termination-log; exit 3'],
      {
        restartPolicy: 'Never',
        volumes: [{ name: 's', configMap: { name: 'settings' } }],
        main: {
          volumeMounts: [{ name: 's', mountPath: '/etc/settings' }],
          env: [{ name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
        },
      },
    );
    await untilPhase('job', 'Failed');
    t.match(await logOf('job'), /fast job\n/);
    t.match(await statusOf('job'), {
      containerStatuses: [{ state: { terminated: { exitCode: 3, reason: 'Error', message: 'done\n' } } }],
    });
  });

  t.test('probes decide whether a container is ready, and whether it must start again', async (t) => {
    const probe = (...words: string[]) => ({
      exec: { command: ['test', ...words] },
      periodSeconds: 1,
      timeoutSeconds: 20,
      failureThreshold: 1,
    });
    await create('probed', ['sleep', '1000'], {
      main: { readinessProbe: probe('-e', '/ready'), livenessProbe: probe('!', '-e', '/dead') },
    });
    await untilPhase('probed', 'Running');
    t.match(await statusOf('probed'), { containerStatuses: [{ ready: false, started: true }] });
    await node.inMain('probed', 'touch /ready');
    await untilMain('probed', { ready: true, restartCount: 0 });
    await node.inMain('probed', 'touch /dead');
    await untilMain('probed', { restartCount: 1 });
  });

  t.test('the status and the events of a pod say why it cannot start', async (t) => {
    const untilReason = (name: string, reason: string) =>
      until(
        reason,
        async () => (await statusOf(name)).containerStatuses?.[0]?.state?.waiting?.reason === reason,
        20,
      );
    await create('no-image', ['true'], { main: { image: 'trivet.local/none:1', imagePullPolicy: 'Never' } });
    await untilReason('no-image', 'ErrImageNeverPull');
    await create('no-map', ['true'], { main: { envFrom: [{ configMapRef: { name: 'later' } }] } });
    await untilReason('no-map', 'CreateContainerConfigError');
    await create('no-program', ['/none']);
    await untilReason('no-program', 'CrashLoopBackOff');
    await t.resolves(node.untilEvent(/configmap "later" not found/));
    await t.resolves(node.untilEvent(/\/none.*No such file/));
  });
});
