/**
 * Keeps a new version from running a site that it would break (`migrations/find-obstacles.ts`). The agent
 * then only tells the reason, and `trivet update confirm` returns the machine to its previous version.
 */

import type { ClusterStatus } from '../admin/protocol.ts';
import type { AdminCall } from '../admin/server.ts';
import { monotonicNow, sleep } from '../base/host/time.ts';
import type { Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';
import type { LoadedConfig } from '../config/load.ts';
import type { Config } from '../config/schema.ts';
import { StateError } from '../datastore/state-machine/tables.ts';
import type { Store } from '../datastore/store.ts';
import { openExternalStore } from './core/data-store.ts';
import type { ServiceManager } from './systemd.ts';
import { answerWaiting, waitingStatus } from './waiting.ts';

/** A spare waits this long for a quorum. Then its pods matter more, and a voter will find the obstacle. */
const askMilliseconds = 60_000;

/** Returns why this version must not run; '' if it may; null if only the other members can tell. */
export async function findRefusal(config: Config): Promise<string | null> {
  const { findObstaclesOnDisk } = await import('../migrations/find-obstacles.ts');
  const external = await openExternalStore(config);
  try {
    return await findObstaclesOnDisk(config, external);
  } catch (error) {
    // The core knows what to do with a damaged replica, or on a full disk.
    if (error instanceof StateError) return null;
    return `The site’s data could not be checked before the update: ${messageOf(error)}`;
  } finally {
    await external?.close();
  }
}

/** For a member without a replica. Returns '' if this version may run. */
export async function askRefusal(config: Config, store: Store): Promise<string> {
  // The store of an external etcd lacks the cluster's own records.
  if (config.datastore.etcd !== undefined) return '';
  const { findObstaclesInStore } = await import('../migrations/find-obstacles.ts');
  for (const deadline = monotonicNow() + askMilliseconds; monotonicNow() < deadline; await sleep(1_000)) {
    const refusal = await findObstaclesInStore(config, store).catch(() => null);
    if (refusal !== null) return refusal;
  }
  return '';
}

export function startRefusing(loaded: LoadedConfig, refusal: string, systemd: ServiceManager, log: Log) {
  const status = (): ClusterStatus => ({
    ...waitingStatus(loaded, undefined, refusal),
    clusterName: loaded.config.cluster?.name ?? 'none',
    refusal,
  });
  log.error(refusal);
  systemd.status('refuses the update: see trivet status');
  systemd.ready();
  return {
    answer: async ({ method }: AdminCall) =>
      method === 'status' ? status() : answerWaiting(loaded, method, refusal),
    stop: async () => {},
    close: async () => {},
  };
}
