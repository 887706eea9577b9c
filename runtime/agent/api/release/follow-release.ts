/** Follows the cluster's release of Kubernetes, and saves it for starts without a quorum. */
import path from 'node:path';
import { pause, realClock } from '../../../base/clock.ts';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { newestRelease, oldestRelease, type Release, releases } from '../../../base/kubernetes-release.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { releaseIn, releaseKey } from '../../../cluster/release/release-record.ts';
import type { Serving } from '../../../datastore/etcd/serving-condition.ts';
import type { Store, WatchBatch } from '../../../datastore/store.ts';

const retryMilliseconds = 100;
/**
 * Without a quorum, a node that has never known the cluster's release starts with the oldest after this many
 * pauses. A time limit would pass while a slow machine is busy, which would then start its API twice.
 */
const patiencePauses = 30;

interface Options {
  readonly store: Store;
  readonly serving: Pick<Serving, 'obstacle'>;
  readonly dataDirectory: string;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Called at once with the saved release, and after each change. */
  readonly onRelease: (release: Release) => void;
}

/** Resolves when the release is known, from the disk or from the cluster, or when no quorum can tell it. */
export function followRelease(options: Options): Promise<void> {
  const { store, serving, dataDirectory, log, signal, onRelease } = options;
  const file = path.join(dataDirectory, 'kubernetes-release');
  const known = Promise.withResolvers<void>();
  let saved = releases.find((one) => one === readTextIfPresent(file));
  onRelease(saved ?? oldestRelease);
  const take = (text: string): void => {
    // If the cluster's release is a later one, the leader refuses this node's writes.
    const release = releases.find((one) => one === text) ?? newestRelease;
    if (release === saved) return;
    saved = release;
    onRelease(release);
    known.resolve();
    try {
      writeFileDurably(file, release);
    } catch (error) {
      log.warn(`The version of Kubernetes could not be kept for the next start: ${messageOf(error)}`);
    }
  };
  const onBatch = ({ changes }: WatchBatch): void => {
    for (const change of changes) if (change.type === 'put') take(releaseIn(change));
  };
  const follow = async (): Promise<void> => {
    while (!signal.aborted) {
      try {
        const { items, revision } = await store.range({ key: releaseKey });
        take(releaseIn(items[0]));
        await store.watch(
          { key: releaseKey, startRevision: revision + 1 },
          { onStarted: () => {}, onBatch },
          signal,
        );
      } catch (error) {
        log.debug({ error: messageOf(error) }, 'the version of Kubernetes cannot be read now');
      }
      await pause(realClock, retryMilliseconds, signal);
    }
  };
  const waitForQuorum = async (): Promise<void> => {
    for (let left = patiencePauses; left > 0 && saved === undefined && !signal.aborted; ) {
      await pause(realClock, retryMilliseconds, signal);
      if (serving.obstacle !== null) left -= 1;
    }
  };
  void follow();
  void waitForQuorum().then(known.resolve);
  return known.promise;
}
