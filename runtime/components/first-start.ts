/**
 * Keeps a blank site of a fleet from starting its application, and from making backups, until it knows that
 * it replaces no site with data. `fleet/first-start/` decides.
 */

import { pause } from '../base/clock.ts';
import { holdName, startName } from '../cluster/backup/held-cluster.ts';
import type { Repository } from '../cluster/backup/repository.ts';
import type { ApiClient } from '../kubernetes/client/api-client.ts';
import { refIn, resources } from '../kubernetes/client/object-ref.ts';
import type { ComponentContext } from './component.ts';
import { trialLabel } from './manifest-labels.ts';

const namespace = 'kube-system';
export const holdRef = refIn(resources.secrets, { namespace, name: holdName });
export const startRef = refIn(resources.configMaps, { namespace, name: startName });

/** The site's folder for backups in the fleet's bucket. */
export interface FleetBackups extends Omit<Repository, 'password' | 'folder'> {
  /** It rises when the site's key is revoked. Each epoch has its own folder and password. */
  readonly epoch: number;
}

declare module './component.ts' {
  interface UsableComponents {
    /** `backups` returns null without a site key, or without S3. */
    readonly fleet: { readonly backups: () => FleetBackups | null };
  }
}

/** Rejects with `ApiError`. */
export async function readFirstStart(client: ApiClient): Promise<'started' | 'held' | 'undecided'> {
  const trials = { ...resources.configMaps, namespace, labelSelector: trialLabel, metadataOnly: true };
  if ((await client.find(startRef)) || (await client.list<unknown>(trials)).items.length > 0)
    return 'started';
  if (await client.find(holdRef)) return 'held';
  return (await hasApplication(client)) ? 'started' : 'undecided';
}

export async function hasApplication(client: ApiClient): Promise<boolean> {
  const selection = { namespace: '', fieldSelector: `metadata.namespace!=${namespace}`, metadataOnly: true };
  for (const kind of [resources.persistentVolumeClaims, resources.pods])
    if ((await client.list<unknown>({ ...kind, ...selection })).items.length > 0) return true;
  return false;
}

/** Rejects with `ApiError`. */
export async function mayStart({ config, client }: Pick<ComponentContext, 'config' | 'client'>) {
  return !config().addons.fleet?.enabled || (await readFirstStart(client)) === 'started';
}

/** Never rejects. It also resolves when `signal` aborts. */
export async function awaitFirstStart(context: ComponentContext, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && !(await mayStart(context).catch(() => false)))
    await pause(context.clock, 1_000, signal);
}
