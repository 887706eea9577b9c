import { newestRelease, oldestRelease, type Release } from '../../../base/kubernetes-release.ts';
import { releaseIn, releaseKey } from '../../../cluster/release/release-record.ts';
import type { Comparison } from '../../../datastore/state-machine/model.ts';
import { type Store, StoreError } from '../../../datastore/store.ts';

/**
 * Returns a `transact` that refuses writes as soon as the cluster has left the release. A server that has not
 * noticed the switch yet would drop the new fields of an object.
 */
export function fencedTransact(store: Pick<Store, 'transact'>, release: Release): Store['transact'] {
  if (release === newestRelease) return (transaction) => store.transact(transaction);
  const key = releaseKey;
  const fence: Comparison =
    release === oldestRelease
      ? { key, target: 'modifyRevision', is: 0 }
      : { key, target: 'value', is: Buffer.from(release) };
  return async ({ compare = [], success, failure = [] }) => {
    const done = await store.transact({
      compare: [...compare, fence],
      success,
      failure: [...failure, { operation: 'range', key }],
    });
    if (done.succeeded) return done;
    const record = done.results.at(-1);
    if (record?.operation === 'range' && releaseIn(record.items[0]) !== release)
      throw new StoreError(
        'unavailable',
        'This node is switching to another version of Kubernetes: try again.',
      );
    return { ...done, results: done.results.slice(0, -1) };
  };
}
