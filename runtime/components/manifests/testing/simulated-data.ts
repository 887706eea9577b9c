/**
 * A simulated site whose database has the claim `data`. Snapshots are objects without files, and the real
 * code turns the claim back to them.
 */
import type { Test } from 'tap';
import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { clock, until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import * as marks from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import type { BackupContext } from '../../backup/site.ts';
import { releaseSnapshotsOf } from '../../backup/snapshots/release-snapshots.ts';
import { hasEnded } from '../../problems/application-problems.ts';
import type { ReleaseSnapshots } from '../../release-snapshots.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { jobOf, objectOf, workloadOf, writerOf } from './releases.ts';
import { simulateSite } from './simulated-site.ts';

const size = { storage: '1Gi' };
const shared = { accessModes: ['ReadWriteOnce'], storageClassName: '' };
const claimSpec = { ...shared, resources: { requests: size } };
const claims = { ...resources.persistentVolumeClaims, namespace: 'default' };

/** The web server has a rolling update, and reaches the database through the network. */
export function releaseOf(version: number, web: string, migration?: string): readonly ApiObject[] {
  return [
    objectOf('PersistentVolumeClaim', 'data', { spec: claimSpec }),
    workloadOf('StatefulSet', 'db', '', writerOf('db', `db:${version}`)),
    workloadOf('Deployment', 'web', `${web}:${version}`, { replicas: 2 }),
    ...(migration ? [jobOf('migrate', `${migration}:${version}`)] : []),
  ];
}

export async function simulateData(t: Test, first = releaseOf(1, 'web'), changes: Partial<TrialSite> = {}) {
  const room = { isFull: false, copies: 0 };
  /** Null while no database server answers. */
  const server = { schema: null as string | null };
  const createVolume = (name: string, claim: string) =>
    site.client.create(resources.persistentVolumes, {
      ...objectOf('PersistentVolume', name),
      spec: {
        ...shared,
        capacity: size,
        hostPath: { path: `/${name}` },
        claimRef: { namespace: 'default', name: claim },
      },
    });
  /** The content of each volume. */
  const files = new Map([['first', 'euros']]);
  const copies = new Map<string, string>();
  const volume = async () => String((await readClaim()).spec?.volumeName);
  const takeSnapshots: ReleaseSnapshots['takeSnapshots'] = async ({ id }, owner) => {
    if (room.isFull) throw new Error('node-1 has no room.');
    const name = `copy-${++room.copies}`;
    copies.set(id, name);
    files.set(name, files.get(await volume()) ?? '');
    await createVolume(name, name);
    const annotations = { [marks.snapshotOwnerAnnotation]: owner, [marks.snapshotTimeAnnotation]: 'noon' };
    await site.client.create(claims, {
      ...objectOf('PersistentVolumeClaim', name),
      metadata: { namespace: 'default', name, labels: { [marks.snapshotSetLabel]: id }, annotations },
      spec: { ...claimSpec, volumeName: name, dataSource: { kind: 'PersistentVolumeClaim', name: 'data' } },
    });
    return timeOf(clock.wallNow());
  };
  const members = { isOnline: () => true, known: () => null };
  const context = { members, signal: new AbortController().signal };
  const snapshots = async (): Promise<ReleaseSnapshots> => ({
    ...releaseSnapshotsOf({ ...context, client: site.client, store: site.store } as unknown as BackupContext),
    takeSnapshots,
    beginSnapshots: async (set, owner, signal) => void (await takeSnapshots(set, owner, signal)),
    finishSnapshots: async ({ id }) => void files.set(copies.get(id)!, files.get(await volume()) ?? ''),
    fingerprint: async (_claim, _signal, options) =>
      options?.question === 'schema' ? server.schema : `${await volume()} ${files.get(await volume())}`,
  });
  const site = await simulateSite(t, first, { snapshots, ...changes });
  await createVolume('first', 'data');
  const readClaim = () => site.client.get({ ...claims, name: 'data' });
  await until('the claim is bound', async () => (await readClaim()).status?.phase === 'Bound');
  return Object.assign(site, {
    room,
    server,
    /** Returns a further claim for a release, and creates its volume. */
    addClaim: async (name: string, more: object = {}): Promise<ApiObject> => {
      await createVolume(name, name);
      return objectOf('PersistentVolumeClaim', name, { spec: { ...claimSpec, ...more } });
    },
    volume,
    read: async () => files.get(await volume()),
    write: async (more: string) => void files.set(await volume(), `${files.get(await volume())} ${more}`),
    claimNames: async () => (await site.client.list(claims)).items.map(({ metadata }) => metadata.name),
    /** Returns the images of the pods that could reach the data now. */
    readers: async (): Promise<readonly string[]> => {
      if (restoreIdOf(await readClaim()) !== '') return [];
      const { items } = await site.client.list({ ...resources.pods, namespace: 'default' });
      return items.filter((pod) => !hasEnded(pod)).map((pod) => pod.spec?.containers[0]?.image ?? '');
    },
  });
}
