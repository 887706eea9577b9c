import { mkdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import type { AskHelper, HelperRequest } from '../../../base/helper.ts';
import type { Container, Pod, Volume, VolumeMount } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { TellEvent } from '../events.ts';
import { podPathsOf } from '../pods/paths.ts';
import { prepareMounts } from './container-mounts.ts';
import { PodVolumes } from './pod-volumes.ts';
import { writeFiles } from './write-files.ts';

const sources = {
  configMap: (name: string) => (name === 'kept' ? { data: { mode: 'new' } } : null),
  secret: () => ({}),
  services: [],
  token: () => '',
};

/** Provides volumes with a helper that only creates directories. */
function openVolumes(t: Test, volumes: readonly Volume[], more: Partial<Container> = {}) {
  const directory = t.testdir({});
  const directories = { pods: directory, logs: directory, kubelet: directory };
  const all: readonly VolumeMount[] = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
  const pod: Pod = {
    metadata: { uid: 'u' },
    spec: { containers: [{ name: 'main', volumeMounts: all, ...more }], volumes },
  };
  const asked: HelperRequest[] = [];
  const ask: AskHelper = async (request) => {
    asked.push(request);
    if (request.operation === 'makeDirectory') mkdirSync(request.path, { recursive: true });
    return {};
  };
  const told: string[] = [];
  const tell: TellEvent = (_, { message }) => void told.push(message);
  const allocatable = () => ({ memory: '1Gi' });
  const podVolumes = new PodVolumes({
    podEnds: { evict: () => {} },
    provideImage: () => Promise.reject(new Error('there is no engine')),
    timed: (_, work) => work,
    api: {} as ApiClient,
    ask,
    tell,
    directories,
    allocatable,
  });
  const paths = podPathsOf(directories, pod);
  const mount = async (volumeMounts = all) =>
    prepareMounts({
      pod,
      paths,
      ask,
      container: { name: 'main', volumeMounts },
      volumes: await podVolumes.provide(pod, sources, 'container'),
      environment: new Map([['UP', '../../other']]),
    });
  return { pod, podVolumes, paths, mount, asked, told };
}

t.test('every user can read the files of a volume, whatever the umask is', async (t) => {
  const directory = t.testdir({});
  const before = process.umask(0o077);
  t.teardown(() => process.umask(before));
  await writeFiles(directory, new Map([['a/b/c', { content: Buffer.from('x'), mode: 0o644 }]]));
  for (const [name, mode] of [
    ['a', 0o755],
    ['a/b', 0o755],
    ['a/b/c', 0o644],
  ] as const)
    t.equal(statSync(path.join(directory, name)).mode & 0o777, mode, name);
});

t.test('containers cannot write to volumes whose files come from the API', async (t) => {
  const volumes: readonly Volume[] = [
    { name: 'settings', configMap: { name: 'kept' } },
    { name: 'login', secret: { secretName: 's' } },
    { name: 'token', projected: { sources: [] } },
    { name: 'labels', downwardAPI: {} },
    { name: 'data', emptyDir: {} },
  ];
  const mounts = await openVolumes(t, volumes).mount();
  t.same(
    mounts.map((mount) => mount.readonly),
    [true, true, true, true, false],
  );
});

t.test('a subPath never leads out of its volume', async (t) => {
  const { mount, paths } = openVolumes(t, [{ name: 'v', configMap: { name: 'kept' } }]);
  const sourceOf = async (subPathExpr: string) =>
    (await mount([{ name: 'v', mountPath: '/v', subPathExpr }]))[0]?.hostPath ?? '';
  t.equal(readFileSync(await sourceOf('mode'), 'utf8'), 'new');
  symlinkSync('/', path.join(paths.volume('v'), 'link'));
  t.equal(await sourceOf('link/etc'), paths.part('main', 0));
  await t.rejects(sourceOf('$(UP)'), /relative path without/);
  await t.rejects(sourceOf('/etc'), /relative path without/);
  await t.rejects(sourceOf('$(NONE)'), /missing value for NONE/);
});

t.test('a volume is updated even if the object of another volume is missing', async (t) => {
  const { pod, podVolumes, paths, told } = openVolumes(
    t,
    ['lost', 'kept'].map((name) => ({ name, configMap: { name } })),
  );
  await podVolumes.provide(pod, sources, 'refresh');
  t.same(told, ['Volume "lost": configmap "lost" not found']);
  t.equal(readFileSync(path.join(paths.volume('kept'), 'mode'), 'utf8'), 'new');
});

t.test('a deleted ConfigMap stops a new sandbox, but not the restart of a container', async (t) => {
  const { pod, podVolumes } = openVolumes(t, [{ name: 'v', configMap: { name: 'kept' } }]);
  await podVolumes.provide(pod, sources, 'sandbox');
  const without = { ...sources, configMap: () => null };
  await t.resolves(podVolumes.provide(pod, without, 'container'));
  await t.rejects(podVolumes.provide(pod, without, 'sandbox'), /MountVolume.SetUp failed for volume "v"/);
});

t.test('volumes in memory take their sizes from the limits of the pod', async (t) => {
  const volumes = ['Memory', 'HugePages', 'HugePages-1Gi'].map((medium) => ({
    name: medium,
    emptyDir: { medium },
  }));
  const limits = { memory: '64Mi', 'hugepages-2Mi': '8Mi' };
  const { mount, asked } = openVolumes(t, volumes, { resources: { limits } });
  await t.rejects(mount(), /HugePages-1Gi needs exactly one matching/);
  t.match(
    asked.filter(({ operation }) => operation.startsWith('mount')),
    [{ sizeBytes: 64 << 20, mode: 0o1777 }, { pageBytes: 2 << 20 }],
  );
});

t.test('an update of the files keeps the mount points in a volume', async (t) => {
  const directory = t.testdir({ point: {} });
  await writeFiles(directory, new Map([['a', { content: Buffer.from('x'), mode: 0o644 }]]));
  t.ok(statSync(path.join(directory, 'point')).isDirectory());
});
