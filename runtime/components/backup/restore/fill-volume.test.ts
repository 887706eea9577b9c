import { once } from 'node:events';
import path from 'node:path';
import t, { type Test } from 'tap';
import { addonImageName } from '../../../base/addon-images.ts';
import { replicatedProvisioner } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { VolumeDrivers } from '../../../kubernetes/node/volumes/volume-driver.ts';
import { sampleRecord } from '../../storage/testing/samples.ts';
import { newVolume } from '../../storage/volume-object.ts';
import { fillVolume } from './fill-volume.ts';

/** Every command reports success. The volume stops during the one named `stopsAt`. */
function fill(t: Test, stopsAt: string | null, { hangs = false } = {}): Promise<void> {
  const directory = t.testdir({ [addonImageName('backup')]: { rootfs: {} } });
  let isOpen = true;
  const volumeDrivers = new VolumeDrivers();
  volumeDrivers.register(replicatedProvisioner, {
    open: async () => directory,
    close: () => {},
    hasStayedOpen: () => isOpen,
    shutDown: async () => {},
  });
  const engine = {
    listPodSandbox: async () => ({ items: [] }),
    runPodSandbox: async () => ({}),
    createContainer: async () => ({}),
    startContainer: async () => ({}),
    execSync: async ({ cmd }: { cmd: readonly string[] }, { signal }: { signal: AbortSignal }) => {
      if (cmd[0] === stopsAt) isOpen = false;
      if (hangs) await once(signal, 'abort');
      return { exitCode: 0, stdout: '' };
    },
  };
  const repository = btoa(JSON.stringify({ accessKeyId: 'id', secretAccessKey: 'key' }));
  const site = {
    runningNode: () => ({ problem: () => '', localPods: () => ({ engine }), volumeDrivers }),
    client: {
      find: async () => ({ data: { repository } }),
      get: async () => newVolume('volume', { claimRef: { uid: 'uid' } }, sampleRecord()),
    },
    config: () => ({
      dataDirectory: directory,
      admin: { socket: path.join(directory, 'admin.sock') },
      containers: { images: directory },
    }),
  };
  const claim = { metadata: { name: 'data', uid: 'uid' }, spec: { volumeName: 'volume' } };
  const source = { folder: '', directory: 'data', snapshot: 'abc', hasHoles: false };
  const filling = { id: 'id', address: 's3:http://127.0.0.1/bucket', source, overwrites: 'nothing' };
  return fillVolume(
    { ...site, signal: new AbortController().signal } as never,
    claim as never,
    filling as never,
  );
}

t.test('a restore succeeds if its replicated volume keeps running', async (t) => {
  await t.resolves(fill(t, null));
});

for (const command of ['restic', 'sync'])
  t.test(`a restore fails if its replicated volume stops during ${command}`, async (t) => {
    await t.rejects(fill(t, command), /volume of data stopped during the copy/);
  });

t.test('a volume that has stopped does not wait for the end of restic', async (t) => {
  await t.rejects(fill(t, 'restic', { hangs: true }), /stopped during the copy/);
});
