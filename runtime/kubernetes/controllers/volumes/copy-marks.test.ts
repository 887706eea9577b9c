import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { snapshotSetLabel, snapshotTimeAnnotation, snapshotTimeOf } from './copy-marks.ts';
import { localClass } from './local-class.ts';
import { planBinding } from './plan-binding.ts';

const cloneOf = (metadata: object = {}, spec: object = {}): ApiObject => ({
  kind: 'PersistentVolumeClaim',
  apiVersion: 'v1',
  metadata: { namespace: 'shop', name: 'copy', uid: 'a', ...metadata },
  spec: { storageClassName: 'local', dataSource: { kind: 'PersistentVolumeClaim', name: 'data' }, ...spec },
});
const free = {
  kind: 'PersistentVolume',
  apiVersion: 'v1',
  metadata: {},
  spec: { storageClassName: 'local' },
};
const writesFor = (claim: ApiObject, storageClass = localClass, volumes: readonly ApiObject[] = []) =>
  planBinding({ claim, volumes, storageClass, node: { name: 'one', labels: {} } }).map(({ kind }) => kind);
const labels = { [snapshotSetLabel]: 'set' };

t.test('planBinding gives a clone no empty volume, unless a driver or a restore fills it', async (t) => {
  const annotations = { 'trivet/rebound': 'restore' };
  t.strictSame(writesFor(cloneOf()), []);
  t.strictSame(writesFor(cloneOf(), localClass, [free]), []);
  t.strictSame(writesFor(cloneOf({ labels, annotations })), []);
  t.strictSame(writesFor(cloneOf({ annotations })), ['create']);
  t.strictSame(writesFor(cloneOf({ annotations: { 'trivet/restore': 'id' } })), ['create']);
  t.strictSame(writesFor(cloneOf(), { ...localClass, provisioner: 'csi.example.net' }), ['update']);
});

t.test('snapshotTimeOf knows only a snapshot that has got its copy', async (t) => {
  const annotations = { [snapshotTimeAnnotation]: 'noon' };
  t.equal(snapshotTimeOf(cloneOf({ labels, annotations }, { volumeName: 'v' })), 'noon');
  t.equal(snapshotTimeOf(cloneOf({ labels, annotations })), '');
  t.equal(snapshotTimeOf(cloneOf({ labels }, { volumeName: 'v' })), '', 'an older leader has bound it');
});

t.test('planBinding gives no empty volume to a claim whose source Trivet cannot copy', async (t) => {
  const source = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' };
  for (const spec of [{ dataSource: source }, { dataSource: undefined, dataSourceRef: source }]) {
    t.strictSame(writesFor(cloneOf({}, spec), localClass, [free]), []);
    t.strictSame(writesFor(cloneOf({}, spec), { ...localClass, provisioner: 'csi.example.net' }), ['update']);
  }
});
