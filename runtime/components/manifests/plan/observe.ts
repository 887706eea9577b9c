/**
 * Reads from the API what `planManifests` needs: the objects that the manifests contain (`wanted`), and the
 * objects that were removed from the manifests (`dropped`).
 */

import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { CustomResourceDefinition } from '../../../kubernetes/api/schemas/generated/types/apiextensions-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { type DiscoveredResource, discoverResources } from '../../../kubernetes/client/discover.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { formatKey, parseKey, refOf, resourceOf } from '../objects/object-key.ts';
import type { DroppedObject, WantedObject } from './plan-manifests.ts';

export interface Observation {
  readonly wanted: readonly WantedObject[];
  readonly dropped: readonly DroppedObject[];
}

/**
 * @param keys the keys of the objects that the inventory records
 * @throws ApiError
 */
export async function observe(
  client: ApiClient,
  manifests: readonly ApiObject[],
  keys: readonly string[],
): Promise<Observation> {
  const { resources: served } = await discoverResources(client);
  const wanted: WantedObject[] = [];
  for (const manifest of manifests) {
    const resource = resourceOf(manifest, served);
    const place = resource === null ? null : refOf(resource, manifest.metadata);
    const key = keyOf(manifest, place?.namespace ?? manifest.metadata.namespace ?? '');
    const live = place === null ? null : await client.find(place);
    wanted.push({ key, manifest, place, live, appliedVersion: null });
  }
  const known = new Set(wanted.map(({ key }) => key));
  const dropped: DroppedObject[] = [];
  for (const key of keys) if (!known.has(key)) dropped.push(await observeDropped(client, key, served));
  return { wanted, dropped };
}

export function keyOf({ apiVersion, kind, metadata: { name = '' } }: ApiObject, namespace: string): string {
  const group = apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';
  return formatKey({ group, kind, namespace, name });
}

async function observeDropped(
  client: ApiClient,
  key: string,
  served: readonly DiscoveredResource[],
): Promise<DroppedObject> {
  const { group, kind, namespace, name } = parseKey(key);
  const resource = served.find((one) => one.group === group && one.kind === kind && one.isPreferred);
  if (resource === undefined) return { key, place: null, live: null, isInUse: false };
  const place = refOf(resource, { namespace, name });
  const live = await client.find(place);
  const isDefinition = resource.resource === resources.customResourceDefinitions.resource;
  return { key, place, live, isInUse: isDefinition && live !== null && (await hasObjects(client, live)) };
}

/** Whether objects of a custom kind exist. Deleting the kind's definition would delete them too. */
async function hasObjects(
  client: ApiClient,
  { spec }: ObjectLike<CustomResourceDefinition>,
): Promise<boolean> {
  const { group, names, versions } = spec!;
  const version = versions.find(({ served }) => served)?.name ?? '';
  const of = { group, version, resource: names.plural, namespace: '' };
  return (await client.list(of, { limit: 1 })).items.length > 0;
}
