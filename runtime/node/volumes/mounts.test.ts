/** Uses volumes in real containers, with and without root rights. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { resources } from '../../controllers/client/places.ts';
import { until } from '../../testing/until.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test('the agent mounts volumes with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  // Use the umask of the agent's systemd unit. containerd already runs, and keeps the default umask.
  const before = process.umask(0o077);
  t.teardown(() => process.umask(before));
  const sh = (text: string) => ['sh', '-c', text];
  const untilLog = (name: string, text: string) =>
    until(text, async () => (await node.logOf(name)).includes(`F ${text}\n`), 20);

  t.test('every user can write to the subPath of a volume, and read /etc/hosts', async () => {
    const write = 'cat /etc/hosts >/dev/null && echo $(id -g) >>/all/sub/file && cat /part/file; exit 1';
    await node.create('user', sh(write), {
      volumes: [{ name: 'v', emptyDir: {} }],
      main: {
        securityContext: { runAsUser: 1000, runAsGroup: 2000 },
        volumeMounts: [
          { name: 'v', mountPath: '/all' },
          { name: 'v', mountPath: '/part', subPath: 'sub' },
        ],
      },
    });
    await untilLog('user', '2000');
    await node.untilMain('user', { restartCount: 1 });
  });

  t.test(
    'a container can have a group without a user, and cannot write to the volume of a ConfigMap',
    async () => {
      await node.createObject(resources.configMaps, {
        kind: 'ConfigMap',
        metadata: { name: 'settings' },
        data: { a: 'b' },
      });
      await node.create('group', sh('ln -s / /settings/link 2>/dev/null; echo $? $(id -g); sleep 1000'), {
        volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
        main: {
          securityContext: { runAsGroup: 2000 },
          volumeMounts: [{ name: 'settings', mountPath: '/settings' }],
        },
      });
      await untilLog('group', '1 2000');
    },
  );

  t.test('an event says that a hostPath has the wrong type', async () => {
    const hostPath = { path: '/dev/null', type: 'Directory' };
    await node.create('typed', sh('sleep 1000'), { volumes: [{ name: 'v', hostPath }] });
    await until('the event is written', async () =>
      (await node.events()).some((text) => text.includes('/dev/null is not a directory')),
    );
  });

  t.test('a finished pod keeps its log, but not its volumes', async (t) => {
    await node.create('done', sh('echo done >/v/file; cat /v/file'), {
      restartPolicy: 'Never',
      volumes: [{ name: 'v', emptyDir: {} }],
      main: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    });
    await node.untilPhase('done', 'Succeeded');
    const { metadata } = await node.api.get({ ...resources.pods, namespace: 'd', name: 'done' });
    const volumes = path.join(node.directories.pods, metadata.uid ?? '', 'volumes');
    await until('the volumes are removed', async () => !existsSync(volumes), 10);
    t.match(await node.logOf('done'), /F done/);
  });

  t.test('a probe fails if its program is missing', async () => {
    const livenessProbe = { exec: { command: ['missing'] }, periodSeconds: 1, failureThreshold: 1 };
    await node.create('probed', sh('sleep 1000'), { main: { livenessProbe } });
    await node.untilMain('probed', { restartCount: 1 });
  });
});
