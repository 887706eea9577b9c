/** The node's side of local volumes, with real directories. `qemu-tests/volumes` has real quotas. */

import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { diskMark, diskRecordsFile } from '../../../base/files/disk-records.ts';
import { type AskHelper, HelperError } from '../../../base/helper.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { ApiClient } from '../../client/api-client.ts';
import {
  directoryFinalizer,
  localProvisioner,
  provisionerAnnotation,
} from '../../controllers/volumes/local-class.ts';
import { dataAnnotation, enforceAnnotation, limitAnnotation } from '../../controllers/volumes/local-state.ts';
import { askPlainHelper } from '../testing/plain-helper.ts';
import { keepLocalVolume } from './keep-local-volumes.ts';
import { provideLocalDirectory } from './local-directory.ts';
import { listTrash } from './trash.ts';
import { listVolumeData } from './volume-data.ts';

function stage(t: Test, state: string) {
  const pods = t.testdir({ disks: { ssd: { [diskMark]: '' } } });
  const annotations: Record<string, string> = {
    [provisionerAnnotation]: localProvisioner,
    [dataAnnotation]: state,
  };
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['one'] }];
  const volume = {
    kind: 'PersistentVolume' as const,
    apiVersion: 'v1' as const,
    metadata: {
      name: 'v',
      creationTimestamp: '2026-02-01T00:00:00Z',
      annotations,
      finalizers: [directoryFinalizer],
    },
    spec: {
      persistentVolumeReclaimPolicy: 'Delete',
      capacity: { storage: '1k' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
    status: { phase: 'Bound' },
  };
  const node = { metadata: { creationTimestamp: '2026-01-01T00:00:00Z' }, hasQuotas: true, limitBytes: 0 };
  const ask: AskHelper = async (request) => {
    if (request.operation !== 'limitSize') return await askPlainHelper(request);
    if (!node.hasQuotas) throw new HelperError('EOPNOTSUPP', 'no quotas');
    node.limitBytes = request.sizeBytes ?? 0;
    return {};
  };
  const update = async (_: unknown, next: object) => Object.assign(volume, next);
  const api = { get: async () => node, find: async () => node, update } as unknown as ApiClient;
  const options = {
    api,
    volumes: api,
    ask,
    log: createLog(() => {}),
    podsDirectory: pods,
    nodeName: 'one',
    warn: (text: string) => void t.fail(text),
  };
  const keep = async (wish = '') => {
    volume.metadata.annotations[enforceAnnotation] = wish;
    await keepLocalVolume(options, volume);
    const now = volume.metadata.annotations;
    return `${now[dataAnnotation]} ${now[limitAnnotation]} ${node.limitBytes}`;
  };
  return { pods, volume, node, keep, provide: () => provideLocalDirectory(options, volume) };
}

t.test('a new volume is limited, grows, and never comes back empty', async (t) => {
  const { volume, node, keep, provide } = stage(t, 'pending');
  t.match(await keep(), /^pending/);
  const directory = await provide();
  t.equal(node.limitBytes, 1000, 'before the pod starts');
  volume.spec.capacity.storage = '2k';
  t.equal(await keep(), 'present enforced 2000');
  rmSync(directory, { recursive: true });
  await t.rejects(provide(), /is lost: the node one/);
  t.match(await keep(), /^lost/);
  mkdirSync(directory);
  t.match(await keep(), /^present enforced/, 'a restore brings it back');
});

t.test('a volume of an earlier version is lost on a younger node, and has no limit', async (t) => {
  const { node, keep, provide } = stage(t, '');
  node.metadata.creationTimestamp = '2026-03-01T00:00:00Z';
  await t.rejects(provide(), /is lost/);
  node.metadata.creationTimestamp = '2026-01-01T00:00:00Z';
  await provide();
  t.equal(await keep(), 'present none 0');
  t.equal(await keep('true'), 'present enforced 1000');
  t.equal(await keep('false'), 'present none 0');
});

t.test('quotas that come later limit a volume only if its owner asks', async (t) => {
  const { node, keep, provide } = stage(t, 'pending');
  node.hasQuotas = false;
  await provide();
  await keep();
  node.hasQuotas = true;
  t.equal(await keep(), 'present unsupported 0');
  t.equal(await keep('true'), 'present enforced 1000');
});

t.test('a volume waits for its disk until the disk is given up, and is deleted from it', async (t) => {
  const { pods, volume, keep, provide } = stage(t, 'pending');
  const setUse = (...use: string[]) =>
    writeFileSync(
      diskRecordsFile(pods),
      JSON.stringify([{ name: 'ssd', use, uuid: '1', isFormatted: true, problem: '' }]),
    );
  const [disk, away] = [`${pods}/disks/ssd`, `${pods}/away`];
  setUse('volumes');
  renameSync(disk, away);
  await t.rejects(provide(), /disk "ssd" of this node is missing/);
  renameSync(away, disk);
  t.equal(await provide(), `${disk}/claims/v`);
  await keep();
  renameSync(disk, away);
  await t.rejects(provide(), /disk "ssd" of this node is missing/);
  t.match(await keep(), /^present/);
  setUse();
  t.match(await keep(), /^lost/);
  renameSync(away, disk);
  Object.assign(volume.metadata, { deletionTimestamp: '2026-03-01T00:00:00Z' });
  t.match(await keep(), /^present/, 'its PVC still exists');
  volume.status.phase = 'Released';
  await keep();
  t.same([listVolumeData(pods, 'claims'), volume.metadata.finalizers], [[], []]);
  t.equal(listTrash(disk)[0]?.volume?.name, 'v');
});

t.test('deleting a volume with the policy Retain keeps its files', async (t) => {
  const { pods, volume, keep, provide } = stage(t, 'pending');
  await provide();
  volume.spec.persistentVolumeReclaimPolicy = 'Retain';
  Object.assign(volume.metadata, { deletionTimestamp: '2026-03-01T00:00:00Z' });
  volume.status.phase = 'Released';
  await keep();
  t.strictSame([listVolumeData(pods, 'claims'), volume.metadata.finalizers], [['v'], []]);
});
