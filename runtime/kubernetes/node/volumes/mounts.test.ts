/** Uses volumes in real containers, with and without root rights. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test('the agent mounts volumes with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  // Use the umask of the agent's systemd unit. containerd already runs, and keeps the default umask.
  const before = process.umask(0o077);
  t.teardown(() => process.umask(before));
  node.shell('mount --make-rshared /');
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

  t.test('a pod waits in ContainerCreating while a hostPath is wrong, and an event says why', async (t) => {
    const main = { volumeMounts: [{ name: 'v', mountPath: '/v' }] };
    for (const [name, hostPath, event] of [
      ['typed', { path: '/dev/null', type: 'Directory' }, /^FailedMount: .*hostPath type check failed/],
      ['system', { path: '/usr/data' }, /^FailedMount: .*Read-only.*Use a path below \/var/],
    ] as const) {
      await node.create(name, sh('true'), { volumes: [{ name: 'v', hostPath }], main });
      await node.untilEvent(event);
      await node.untilMain(name, { started: false });
      t.equal(
        (await node.statusOf(name)).containerStatuses?.[0]?.state?.waiting?.reason,
        'ContainerCreating',
      );
    }
  });

  t.test('directories, files and missing keys are mounted below a ConfigMap', async (t) => {
    const output = await node.output('nested', 'touch /c/x/state/f; cat /c/a /c/copy; stat -c %F /c/none', {
      volumes: [
        { name: 'c', configMap: { name: 'settings' } },
        { name: 'v', emptyDir: {} },
        { name: 'unused', configMap: { name: 'missing' } },
      ],
      main: {
        volumeMounts: [
          { name: 'v', mountPath: '/c/x/state' },
          { name: 'c', mountPath: '/c/' },
          { name: 'c', mountPath: '/c/copy', subPath: 'a' },
          { name: 'c', mountPath: '/c/none', subPath: 'none' },
        ],
      },
    });
    t.equal(output, 'bbdirectory');
  });

  t.test('the subPath of a hostPath may use links that stay inside', async (t) => {
    node.shell(
      'mkdir -p /var/h/real /var/h2; chmod 1777 /var/h; ln -s real /var/h/in; ln -s ../h2 /var/h/out',
    );
    const spec = (subPath: string) => ({
      volumes: [{ name: 'v', hostPath: { path: '/var/h' } }],
      main: { volumeMounts: [{ name: 'v', mountPath: '/v', subPath }] },
    });
    t.equal(await node.output('inside', 'echo kept >/v/f; stat -c %a /v', spec('in/a/b')), '1777');
    await node.remove('inside');
    await node.create('outside', sh('true'), spec('out/a'));
    await node.untilEvent(/subPath "out\/a".*leads out of the volume$/);
    await until(
      'the subPath is unmounted',
      async () => !node.shell('cat /proc/self/mountinfo').includes('/real/a/b'),
    );
    t.equal(node.shell('cat /var/h/real/a/b/f; ls /var/h2'), 'kept');
  });

  t.test('recursiveReadOnly also protects the mounts below a volume', async (t) => {
    node.shell('mkdir -p /var/r/below; mount -t tmpfs none /var/r/below; touch /var/r/below/f');
    const output = await node.output('recursive', 'ls /v/below; touch /v/below/g', {
      volumes: [{ name: 'v', hostPath: { path: '/var/r' } }],
      main: { volumeMounts: [{ name: 'v', mountPath: '/v', readOnly: true, recursiveReadOnly: 'Enabled' }] },
    });
    t.match(output, /^f\n.*Read-only/);
    t.equal(node.shell('touch /var/r/below/h; ls /var/r/below'), 'f\nh');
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

  t.test('an event says that the program of a probe is missing', async () => {
    const livenessProbe = { exec: { command: ['missing'] }, timeoutSeconds: 20 };
    await node.create('probed', sh('sleep 1000'), { main: { livenessProbe } });
    await node.untilEvent(/^Unhealthy: Liveness probe errored/);
  });
});
