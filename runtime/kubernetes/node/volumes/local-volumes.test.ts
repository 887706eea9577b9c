/** Uses the PersistentVolumes that users create, and reads volumes as a backup tool does. */
import { existsSync } from 'node:fs';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PersistentVolumeSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(240_000);

t.test('the agent provides local volumes', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  node.shell('mount --make-rshared /');
  /** Creates the volume `pv-NAME` for `/var/NAME`, and its bound claim `NAME`. */
  const createClaim = async (name: string, more: PersistentVolumeSpec = {}) => {
    const [capacity, accessModes] = [{ storage: '1Gi' }, ['ReadWriteOnce']];
    const nodeAffinity = {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'a', operator: 'Exists' }] }] },
    };
    const spec = { capacity, accessModes, local: { path: `/var/${name}` }, nodeAffinity, ...more };
    const volume = { kind: 'PersistentVolume', apiVersion: 'v1', metadata: { name: `pv-${name}` }, spec };
    await node.api.create(resources.persistentVolumes, volume as unknown as ApiObject);
    await node.createObject(resources.persistentVolumeClaims, {
      kind: 'PersistentVolumeClaim',
      metadata: { name },
      spec: { accessModes, resources: { requests: capacity }, volumeName: `pv-${name}` },
    });
    const ref = { ...resources.persistentVolumeClaims, namespace: 'd', name, subresource: 'status' };
    await node.api.patch(ref, { kind: 'merge', body: { status: { phase: 'Bound' } } });
  };
  const using = (claimName: string, readOnly = false) => ({
    volumes: [{ name: 'v', persistentVolumeClaim: { claimName, readOnly } }],
    main: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
  });
  const untilUnused = (name: string) =>
    until(
      'no pod uses the volume',
      async () => node.shell(`find ${node.directories.kubelet} -name pv-${name}`) === '',
      20,
    );

  t.test('a pod waits for the path, and fsGroup follows its policy', async (t) => {
    await createClaim('disk');
    const user = { runAsUser: 1000, fsGroup: 2000 };
    const first = node.output('first', 'umask 077; echo data >/v/f; stat -c %g /v/f', {
      ...using('disk'),
      securityContext: user,
    });
    await node.untilEvent(/^FailedMount: .*"\/var\/disk" does not exist/);
    node.shell('mkdir /var/disk');
    t.equal(await first, '2000');
    for (const [fsGroupChangePolicy, mode] of [
      ['OnRootMismatch', '600'],
      [undefined, '660'],
    ]) {
      await untilUnused('disk');
      const securityContext = { ...user, fsGroupChangePolicy };
      t.equal(
        await node.output(`mode-${mode}`, 'stat -c %a /v/f', { ...using('disk'), securityContext }),
        mode,
      );
    }
  });

  t.test('a pod shares a volume with a running pod, but waits for a deleted one', async (t) => {
    const script = 'trap "sleep 3; echo closed >/v/state; exit" TERM; echo open >/v/state; sleep 99 & wait';
    await node.create('old', ['sh', '-c', script], { ...using('disk'), terminationGracePeriodSeconds: 20 });
    await node.untilPhase('old', 'Running');
    t.equal(await node.output('beside', 'cat /v/state', using('disk')), 'open');
    await node.remove('old');
    t.equal(await node.output('replacement', 'cat /v/state', using('disk')), 'closed');
  });

  t.test('readOnly, mountOptions and volumeMode are obeyed', async (t) => {
    t.match(await node.output('reader', 'touch /v/g', using('disk', true)), 'Read-only');
    node.shell('mkdir /var/strict; mknod /var/block b 240 0');
    await createClaim('strict', { mountOptions: ['noexec,noatime', 'hard'] });
    await node.create('strict', ['sleep', '600'], using('strict'));
    await node.untilPhase('strict', 'Running');
    t.match(await node.inMain('strict', 'grep " /v " /proc/mounts'), 'noatime');
    // crun drops noexec from the container's own mount (docs/differences.md).
    t.match(node.shell('grep pv-strict /proc/mounts'), 'noexec,noatime');
    await node.untilEvent(/mountOptions hard have no effect/);
    await createClaim('block', { volumeMode: 'Block' });
    const main = { volumeDevices: [{ name: 'v', devicePath: '/dev/data' }] };
    t.equal(
      await node.output('block', 'stat -c "%F %t" /dev/data', { ...using('block'), main }),
      'block special file f0',
    );
  });

  t.test(
    'a backup tool reads the volumes of later pods, also of those that an earlier version started',
    async (t) => {
      const pods = `${node.directories.kubelet}/pods`;
      const files =
        '/host/*/volumes/kubernetes.io~local-volume/pv-disk/f /host/*/volumes/kubernetes.io~empty-dir/e/f';
      await untilUnused('disk');
      const backup = node.output(
        'backup',
        `until cat ${files} >/dev/null 2>&1; do sleep 0.1; done; cat ${files}`,
        {
          volumes: [{ name: 'h', hostPath: { path: pods } }],
          main: { volumeMounts: [{ name: 'h', mountPath: '/host', mountPropagation: 'HostToContainer' }] },
        },
      );
      await node.untilPhase('backup', 'Running');
      await node.create('app', ['sh', '-c', 'echo cache >/e/new; mv /e/new /e/f; sleep 1000'], {
        volumes: [...using('disk').volumes, { name: 'e', emptyDir: {} }],
        main: { volumeMounts: ['v', 'e'].map((name) => ({ name, mountPath: `/${name}` })) },
      });
      t.equal(await backup, 'data\ncache');

      const { metadata } = await node.api.get({ ...resources.pods, namespace: 'd', name: 'app' });
      const published = `${pods}/${metadata.uid}`;
      node.shell(`umount ${published}/volumes/*/*; rm -r ${published}`);
      node.restartAgent();
      await until(
        'the volumes appear',
        async () => node.shell(`cat ${published}/volumes/*/*/f`) === 'cache\ndata',
        20,
      );
      await node.untilMain('app', { restartCount: 0, ready: true });
      await node.remove('app');
      await until('the mount points are removed', async () => !existsSync(published), 20);
      t.equal(node.shell('cat /var/disk/f'), 'data');
    },
  );
});
