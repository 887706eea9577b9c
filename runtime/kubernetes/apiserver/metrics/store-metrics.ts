/**
 * Metrics of the store: the number of objects, and the status of the datastore. They are read when a client
 * requests metrics, and cached for a while.
 */
import { prefixEnd } from '../../../datastore/state-machine/model.ts';
import type { Store, StoreStatus } from '../../../datastore/store.ts';
import type { Kinds } from '../handlers/kinds.ts';
import type { Metric, Sample } from './metric-types.ts';

/** Counting is expensive, because it reads every key. */
const recountMilliseconds = 60_000;

/**
 * Creates the metric `apiserver_storage_objects`.
 * @param nowMilliseconds a monotonic clock
 */
export function measureObjects(store: Store, kinds: Kinds, nowMilliseconds: () => number): Metric {
  let known: { readonly samples: Promise<readonly Sample[]>; readonly atMilliseconds: number } | null = null;
  return {
    name: 'apiserver_storage_objects',
    help: 'Number of objects in the store by resource, counted at most once a minute.',
    type: 'gauge',
    read: () => {
      if (known === null || nowMilliseconds() - known.atMilliseconds > recountMilliseconds) {
        known = { samples: countObjects(store, kinds), atMilliseconds: nowMilliseconds() };
      }
      return known.samples;
    },
  };
}

/**
 * Counts the objects in this node's copy of the store, one resource after the other, so that requests are not
 * delayed.
 */
async function countObjects(store: Store, kinds: Kinds): Promise<readonly Sample[]> {
  const prefixes = new Map<string, string>();
  for (const { group, resources } of kinds.groupVersions) {
    for (const { resource, storage } of resources) {
      if (storage === null || prefixes.has(storage.prefix)) continue;
      prefixes.set(storage.prefix, group === '' ? resource : `${resource}.${group}`);
    }
  }
  const samples: Sample[] = [];
  for (const [prefix, resource] of prefixes) {
    const key = Buffer.from(prefix);
    const counted = await store
      .range({ key, end: prefixEnd(key), countOnly: true }, { serializable: true })
      .catch(() => null);
    // -1 if the number is unknown, as in kube-apiserver.
    samples.push({ labels: { resource }, value: counted?.count ?? -1 });
  }
  return samples;
}

const questions: Readonly<Record<string, readonly [help: string, read: (status: StoreStatus) => number]>> = {
  trivet_datastore_has_leader: [
    'Whether this node knows a leader of the datastore: 1 or 0.',
    ({ leader }) => (leader === null ? 0 : 1),
  ],
  trivet_datastore_is_leader: [
    'Whether this node leads the datastore: 1 or 0.',
    ({ leader, memberId }) => (leader === memberId ? 1 : 0),
  ],
  trivet_datastore_is_learner: [
    'Whether this node has no vote in the datastore: 1 or 0.',
    ({ learner }) => (learner ? 1 : 0),
  ],
  trivet_datastore_term: ['The Raft term of this node.', ({ raftTerm }) => raftTerm],
  trivet_datastore_log_index: [
    "The index of the newest entry in this node's Raft log.",
    ({ raftIndex }) => raftIndex,
  ],
  trivet_datastore_applied_index: [
    'The index of the newest log entry that this node has applied.',
    ({ appliedIndex }) => appliedIndex,
  ],
  trivet_datastore_revision: [
    "The newest revision in this node's copy of the datastore.",
    ({ revision }) => revision,
  ],
  trivet_datastore_size_bytes: ['Size of the database file in bytes.', ({ sizeBytes }) => sizeBytes],
  trivet_datastore_size_in_use_bytes: [
    'Bytes of the database file that are in use.',
    ({ sizeInUseBytes }) => sizeInUseBytes,
  ],
  trivet_datastore_members: ['Number of members of the datastore.', ({ members }) => members.length],
  trivet_datastore_alarms: ['Number of active alarms of the datastore.', ({ alarms }) => alarms.length],
};

/** The status is cached for this long, so that all metrics of one request use the same status. */
const sameAnswerMilliseconds = 1_000;

/**
 * Creates the metrics `trivet_datastore_*`. While the store does not answer, only `trivet_datastore_up` has a
 * value.
 * @param nowMilliseconds a monotonic clock
 */
export function measureStore(store: Pick<Store, 'status'>, nowMilliseconds: () => number): readonly Metric[] {
  let known: { readonly status: Promise<StoreStatus | null>; readonly atMilliseconds: number } | null = null;
  const status = (): Promise<StoreStatus | null> => {
    if (known === null || nowMilliseconds() - known.atMilliseconds > sameAnswerMilliseconds) {
      known = { status: store.status().catch(() => null), atMilliseconds: nowMilliseconds() };
    }
    return known.status;
  };
  const up: Metric = {
    name: 'trivet_datastore_up',
    help: 'Whether the datastore answers this node: 1 or 0.',
    type: 'gauge',
    read: async () => [{ labels: {}, value: (await status()) === null ? 0 : 1 }],
  };
  const others = Object.entries(questions).map(
    ([name, [help, read]]): Metric => ({
      name,
      help,
      type: 'gauge',
      read: async () => {
        const answer = await status();
        return answer === null ? [] : [{ labels: {}, value: read(answer) }];
      },
    }),
  );
  return [up, ...others];
}
