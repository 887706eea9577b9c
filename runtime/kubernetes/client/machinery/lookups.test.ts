import assert from 'node:assert/strict';
import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { keyOf } from '../object-ref.ts';
import { claimableBy, selectorLookup, withLabels } from './lookups.ts';
import { objectIndex } from './object-index.ts';
import { controllerOf } from './ownership.ts';

const selecting = selectorLookup(({ metadata }) => metadata.labels);

function podOf(namespace: string, name: string, uid: string, labels: Record<string, string>): ApiObject {
  const ownerReferences = uid
    ? [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: uid, uid, controller: true }]
    : [];
  return { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name, uid: name, labels, ownerReferences } };
}

t.test('lookups find what a scan finds, after any changes', async (t) => {
  const [word, value] = [fc.constantFrom('a', 'b'), fc.constantFrom('a', 'b', '')];
  const pods = fc
    .tuple(word, fc.constantFrom('a', 'b', 'c'), value, fc.dictionary(word, value))
    .map((parts) => podOf(...parts));
  const has = (one: ApiObject, { metadata: { labels = {} } }: ApiObject) =>
    Object.entries(labels).every(([name, text]) => one.metadata.labels?.[name] === text);
  const agrees = fc.property(fc.array(fc.tuple(pods, fc.boolean(), pods), { minLength: 20 }), (steps) => {
    const { lister, put, remove } = objectIndex();
    for (const [pod, isRemoved, asked] of steps) {
      if (isRemoved) remove(keyOf(pod));
      else put(pod);
      const { namespace = '', uid, labels = {} } = asked.metadata;
      const check = (found: readonly ApiObject[], fits: (one: ApiObject) => boolean) =>
        assert.deepEqual(new Set(found), new Set(lister.inNamespace(namespace).filter(fits)));
      check(withLabels(lister, namespace, labels), (one) => has(one, asked));
      check(selecting(lister, asked), (one) => has(asked, one));
      check(claimableBy(lister, asked), (one) => (controllerOf(one)?.uid ?? uid) === uid);
    }
  });
  await t.resolves(fc.assert(agrees));
});
