/**
 * Decides which earlier revision a new one continues. A revision that changes only readers, labels or keys is
 * no new release, and one with the same manifests runs no Job.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { fleetInventory, inventoryRef } from '../../manifests/apply/inventory.ts';
import { objectsIn } from '../../manifests/read/manifest-list.ts';
import type { Stored } from '../../manifests/read/stored-list.ts';
import { type Configuration, originOf } from '../format/orders.ts';
import type { Accepted } from '../own-objects.ts';
import { triedSettings } from './tried-settings.ts';

type Revisions = NonNullable<Accepted['lineage']>;

/**
 * Returns what to store for a new configuration. Equal objects keep their text, from which runs are named.
 */
export async function planRevisions(
  client: ApiClient,
  stored: Stored<Accepted> | null,
  { revision, manifests, settings, source, images = [] }: Configuration,
): Promise<{ readonly lineage: Revisions; readonly manifests: string }> {
  const isSame =
    stored !== null &&
    (source?.forced ?? 0) <= stored.about.revision &&
    isDeepStrictEqual(stored.objects, objectsIn(manifests));
  if (!isSame) return { manifests, lineage: { release: revision, runs: revision } };
  const { release, runs } = await readRevisions(client, stored.about);
  // The release may have failed only because an image was forgotten.
  const hasNewImages = images.some((one) => !stored.about.images?.some((old) => isDeepStrictEqual(old, one)));
  const needsTrial =
    hasNewImages || !isDeepStrictEqual(triedSettings(stored.about.settings), triedSettings(settings));
  return {
    manifests: stringifyJson({ items: stored.objects }),
    lineage: { release: needsTrial ? revision : release, runs },
  };
}

/**
 * A revision counts as its own release if it has no lineage, or if the inventory says that its Jobs have run
 * under it. Otherwise, they would run again.
 */
export async function readRevisions(client: ApiClient, { revision, lineage }: Accepted): Promise<Revisions> {
  const inventory: ObjectLike<ConfigMap> | null = await client.find(inventoryRef(fleetInventory));
  const ranUnder = inventory?.data?.runOrigin || (inventory?.data?.origin ?? '');
  return lineage && ranUnder !== originOf(revision) ? lineage : { release: revision, runs: revision };
}
