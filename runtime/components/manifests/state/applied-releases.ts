/** Names the applied release of each list, and that of this machine's image, for backups and restores. */
import { existsSync } from '../../../base/host/files.ts';
import type { NamedRelease, SavedRelease } from '../../../cluster/backup/saved-release.ts';
import { prefixEnd } from '../../../datastore/state-machine/model.ts';
import type { Store } from '../../../datastore/store.ts';
import { type ApiObject, decodeFromStore } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { readImageFactsIfValid } from '../../../machine/updates/device.ts';
import { trialLabel } from '../../manifest-labels.ts';
import {
  fleetInventory,
  imageInventory,
  inventoryOf,
  inventoryRef,
  keysIn,
  namespace,
} from '../apply/inventory.ts';
import { parseKey } from '../objects/object-key.ts';
import { manifestsFile, objectsIn, readListText, recipeOrigin } from '../read/manifest-list.ts';
import { listNameOf } from '../read/source-status.ts';
import { appliedRelease } from './state.ts';
import { recordOf, trialStateIn } from './stored-trial.ts';
import { trialRef } from './verdicts.ts';

const trialPrefix = trialRef('').name;

export async function readAppliedReleases(client: ApiClient): Promise<SavedRelease[]> {
  const { items } = await client.list({ ...resources.configMaps, namespace, labelSelector: trialLabel });
  return await releasesOf(items, (name) => client.find(inventoryRef(name)));
}

/** Reads this node's replica, so that it works without a quorum. */
export async function readStoredReleases(store: Pick<Store, 'range'>): Promise<SavedRelease[]> {
  const read = async (name: string, isPrefix: boolean) => {
    const key = Buffer.from(`/registry/configmaps/${namespace}/${name}`);
    const range = { key, ...(isPrefix && { end: prefixEnd(key) }) };
    const { items } = await store.range(range, { serializable: true, withoutLeader: true });
    return items.map(({ value }) => decodeFromStore(value, 0));
  };
  return await releasesOf(
    await read(trialPrefix, true),
    async (name) => (await read(name, false))[0] ?? null,
  );
}

async function releasesOf(
  trials: readonly ApiObject[],
  findInventory: (name: string) => Promise<ApiObject | null>,
): Promise<SavedRelease[]> {
  const releases: SavedRelease[] = [];
  for (const trial of trials) {
    const state = trialStateIn(trial);
    if (state === null) continue;
    const inventory = (trial.metadata.name ?? '').slice(trialPrefix.length);
    const { origin, version, id } = appliedRelease(state);
    const names = keysIn(await findInventory(inventory)).map(parseKey);
    releases.push({
      list: listOf(inventory),
      origin,
      version,
      id,
      earlier: [state.good, state.previous].flatMap((one) => (one && one.id !== id ? one.id : [])),
      history: state.clusterId,
      namespaces: [...new Set(names.flatMap((one) => one.namespace || []))],
    });
  }
  return releases;
}

function listOf(inventory: string): string {
  if (inventory === imageInventory) return 'image';
  return inventory === fleetInventory ? 'fleet' : listNameOf(inventory.slice(inventoryOf('').length));
}

/** Returns the release that a cluster of only this machine is offered; null if its image has no manifests. */
export function readOfferedRelease(file = manifestsFile): NamedRelease | null {
  if (!existsSync(file)) return null;
  const image = readImageFactsIfValid();
  const { origin, version, id } = recordOf({
    origin: image ? `${image.name} ${image.version}` : recipeOrigin(file),
    version: image?.version,
    objects: objectsIn(readListText(file)),
  });
  return { origin, version, id };
}
