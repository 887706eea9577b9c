/**
 * Compacts the history of an external etcd every five minutes, as kube-apiserver does. It uses the same key
 * as kube-apiserver, so that only one API server compacts in each round, even if Trivet shares the etcd with
 * other API servers.
 * (k8s.io/apiserver/pkg/storage/etcd3/compact.go)
 */
import type { StoreClock } from '../clock.ts';
import { type Store, StoreError } from '../store.ts';

const usualMilliseconds = 5 * 60_000;
/**
 * The version of this key is the number of rounds so far. Its value is the revision up to which the last
 * round compacted.
 */
const key = Buffer.from('compact_rev_key');

/** The values that a round needs from the previous one. */
interface Round {
  readonly version: number;
  readonly revision: number;
}

/** @returns a function that stops the compaction */
export function compactHistory(
  store: Store,
  clock: StoreClock,
  milliseconds = usualMilliseconds,
): () => void {
  let round: Round = { version: 0, revision: 0 };
  let isBusy = false;
  return clock.every(milliseconds, () => {
    if (isBusy) return;
    isBusy = true;
    compactOnce(store, round)
      .then(
        (next) => {
          round = next;
        },
        // Ignore the error: a later round compacts this history too.
        () => {},
      )
      .finally(() => {
        isBusy = false;
      });
  });
}

/**
 * Compacts up to the revision that was current one round ago, unless another server has already done this
 * round.
 */
async function compactOnce(store: Store, { version, revision }: Round): Promise<Round> {
  const outcome = await store.transact({
    compare: [{ key, target: 'version', is: version }],
    success: [{ operation: 'put', key, value: Buffer.from(String(revision)) }],
    failure: [{ operation: 'range', key }],
  });
  if (!outcome.succeeded) {
    const [found] = outcome.results;
    const items = found?.operation === 'range' ? found.items : [];
    return { version: items[0]?.version ?? 0, revision: outcome.revision };
  }
  if (revision > 0) {
    await store.compact(revision).catch((error: unknown) => {
      // Ignore the error `compacted`: the store was already compacted further, for example by hand.
      if (!(error instanceof StoreError) || error.code !== 'compacted') throw error;
    });
  }
  return { version: version + 1, revision: outcome.revision };
}
