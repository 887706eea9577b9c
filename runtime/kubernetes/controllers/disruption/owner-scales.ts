/** Finds out how many replicas the controllers of some pods want. (pkg/controller/disruption) */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Scale } from '../../api/schemas/generated/types/api-autoscaling-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { type DiscoveredResource, discoverResources } from '../../client/discover.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';

/** Returns the sum of the replicas, or why it is unknown. Rejects with `ApiError`. */
export type ScaleOf = (pods: readonly ApiObject[]) => Promise<number | string>;

/**
 * @param watched the informers of the built-in kinds, by kind. For an owner of another kind, the subresource
 * `scale` is read from the API.
 */
export function ownerScales(client: ApiClient, watched: Readonly<Record<string, Informer>>): ScaleOf {
  let discovered: readonly DiscoveredResource[] = [];
  /** Returns the topmost watched owner, which sets the replicas: for a ReplicaSet, its Deployment. */
  const watchedOwner = (object: ApiObject): ApiObject | null => {
    const owner = controllerOf(object);
    const informer = watched[owner?.kind ?? ''];
    const found = informer?.lister.get(object.metadata.namespace ?? '', owner?.name ?? '') ?? null;
    if (found === null || found.metadata.uid !== owner?.uid) return null;
    return watchedOwner(found) ?? found;
  };
  /** Returns the subresource `scale` of the pod's owner; null if the owner or the subresource is missing. */
  const askedScale = async (pod: ApiObject): Promise<ApiObject | null> => {
    const { apiVersion, kind, name = '', uid } = controllerOf(pod) ?? {};
    const isOwner = (one: DiscoveredResource): boolean =>
      one.kind === kind && [one.group, one.version].filter(Boolean).join('/') === apiVersion;
    if (!discovered.some(isOwner)) discovered = (await discoverResources(client)).resources;
    const of = discovered.find(isOwner);
    if (of === undefined) return null;
    const namespace = of.namespaced ? (pod.metadata.namespace ?? '') : '';
    const scale = await client.find({ ...of, namespace, name, subresource: 'scale' });
    return scale?.metadata.uid === uid ? scale : null;
  };
  return async (pods) => {
    const replicas = new Map<string, number>();
    for (const pod of pods) {
      const uid = controllerOf(pod)?.uid;
      // Skip a pod without a controller: nobody would replace it, so it adds no replicas.
      if (uid === undefined || replicas.has(uid)) continue;
      const owner: ObjectLike<Scale> | null = watchedOwner(pod) ?? (await askedScale(pod));
      if (owner === null) return `found no controllers for pod ${JSON.stringify(pod.metadata.name)}`;
      replicas.set(owner.metadata.uid ?? '', owner.spec?.replicas ?? 0);
    }
    return [...replicas.values()].reduce((sum, count) => sum + count, 0);
  };
}
