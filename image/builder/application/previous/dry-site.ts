/** Makes the objects that a site has after it has run a version. */
import { imageInventory, setIdOf } from '../../../../runtime/components/manifests/apply/inventory.ts';
import { keyOf } from '../../../../runtime/components/manifests/plan/observe.ts';
import {
  planManifests,
  type WantedObject,
} from '../../../../runtime/components/manifests/plan/plan-manifests.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { type ApiKind, findKind } from '../api-kinds.ts';
import type { DryApi } from '../dry-api.ts';

export const setId = setIdOf(imageInventory);

export type DrySite = ReadonlyMap<string, WantedObject & { readonly live: ApiObject }>;

/** Leaves out what the API refuses, because no site has it. */
export async function installDry(
  api: DryApi,
  objects: readonly ApiObject[],
  kinds: readonly ApiKind[],
): Promise<DrySite> {
  const site = new Map<string, WantedObject & { readonly live: ApiObject }>();
  const { applies } = planManifests(
    setId,
    objects.map((one) => asWanted(one, kinds, site)),
    [],
  );
  for (const { key, manifest, place, body } of applies) {
    const { object } = await api.apply(body, null);
    if (object !== null) site.set(key, { key, manifest, place, live: settled(object), appliedVersion: null });
  }
  return site;
}

/** An unknown kind counts as served and namespaced, because an operator may define it. */
export function asWanted(manifest: ApiObject, kinds: readonly ApiKind[], site: DrySite): WantedObject {
  const [version = '', group = ''] = manifest.apiVersion.split('/').reverse();
  const namespace =
    findKind(kinds, manifest)?.namespaced === false ? '' : manifest.metadata.namespace || 'default';
  const key = keyOf(manifest, namespace);
  const place = { group, version, resource: '', namespace, name: manifest.metadata.name ?? '' };
  return { key, manifest, place, live: site.get(key)?.live ?? null, appliedVersion: null };
}

/** Adds what the cluster's controllers set, where the rules for an update depend on it. */
function settled(object: ApiObject): ApiObject {
  if (object.kind === 'CustomResourceDefinition') {
    const conditions = [{ type: 'Established', status: 'True' }];
    return { ...object, status: { ...objectAt(object, 'status'), conditions } };
  }
  if (object.kind !== 'PersistentVolumeClaim') return object;
  return {
    ...object,
    spec: {
      ...objectAt(object, 'spec'),
      storageClassName: objectAt(object, 'spec').storageClassName ?? 'local',
    },
    status: { phase: 'Bound', capacity: objectAt(object, 'spec', 'resources', 'requests') },
  };
}
