/**
 * Keeps a new version from running a site that it would break (`migrations/find-obstacles.ts`). The agent
 * then only tells the reason, and `trivet update confirm` returns the machine to its previous version.
 */

import type { ClusterStatus } from '../admin/protocol.ts';
import type { AdminCall } from '../admin/server.ts';
import type { Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';
import type { LoadedConfig } from '../config/load.ts';
import type { Config } from '../config/schema.ts';
import { StateError } from '../datastore/state-machine/tables.ts';
import { openExternalStore } from './core/data-store.ts';
import type { ServiceManager } from './systemd.ts';
import { answerWaiting, waitingStatus } from './waiting.ts';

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
