import t from 'tap';
import { maxRequestBytes } from '../../../datastore/state-machine/model.ts';
import { openSoloStore } from '../../../datastore/testing/solo-store.ts';
import { type ApiObject, decodeFromStore } from '../../api/objects/object-bytes.ts';
import type { ApiError } from '../../api/status.ts';
import { ObjectStore } from './object-store.ts';

const owner = { manager: 'kubectl-create', operation: 'Update', apiVersion: 'v1', fieldsType: 'FieldsV1' };
const managedFields = [{ ...owner, time: '2026-01-01T00:00:00Z', fieldsV1: { 'f:data': {} } }];

function objectOf(length: number): ApiObject {
  const metadata = { name: 'a', namespace: 'd', finalizers: ['example.com/one'], managedFields };
  return { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: { k: 'x'.repeat(length) } };
}

t.test('an object of the maximum size can be deleted, because its managed fields are removed', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const objects = new ObjectStore({ store, prefix: '/registry/configmaps/' });
  // Finds the longest text that fits, by bisection.
  let [fits, beyond] = [maxRequestBytes - 10_000, maxRequestBytes];
  while (beyond - fits > 1) {
    const length = Math.floor((fits + beyond) / 2);
    const made = await objects
      .create(`d/${length}`, objectOf(length))
      .catch((error: ApiError) => error.reason);
    if (made === 'RequestEntityTooLarge') beyond = length;
    else fits = length;
  }
  const change = (metadata: object) =>
    objects.change(`d/${fits}`, (current) => ({
      kind: 'store',
      object: { ...current, metadata: { ...current.metadata, ...metadata } },
    }));
  const labels = { 'a-label': 'that makes it too large' };
  await t.rejects(
    change({ labels }),
    /at most 1572864 are accepted/,
    'a client cannot add a label to an object of the maximum size',
  );
  const marks = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 };
  const marked = await change(marks);
  t.equal(marked?.kind, 'stored');
  const stored = decodeFromStore(marked?.object.bytes ?? new Uint8Array(), 1);
  t.match(stored, { metadata: marks });
  t.equal(stored.metadata.managedFields, undefined);
  const finalized = await change({ finalizers: [], managedFields });
  t.equal(finalized?.kind, 'stored', 'a client can remove the last finalizer of the marked object');
});
