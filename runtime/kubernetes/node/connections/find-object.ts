/** Reads objects from the API's store, for requests that connect to pods, Services or nodes. */

import { decodeFromStore } from '../../api/objects/object-bytes.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { notFound } from '../../api/status.ts';
import { storageKeyOf } from '../../apiserver/handlers/served-kind.ts';
import { kindOf, type SpecialRequest } from '../../apiserver/handlers/special.ts';
import { type ResourceName, resources } from '../../client/object-ref.ts';

export interface ObjectName {
  readonly namespace: string;
  readonly name: string;
}

/** @throws ApiError (404) */
export async function findObject<Type>(
  asked: SpecialRequest,
  resource: ResourceName,
  { namespace, name }: ObjectName,
): Promise<Type> {
  const kind = kindOf(asked, resource);
  const stored = await kind.objects.get(storageKeyOf(kind, namespace, name));
  if (stored === null) throw notFound(resource, name);
  return decodeFromStore(stored.bytes, stored.revision) as unknown as Type;
}

/**
 * @param name Default: the name in the request's path
 * @throws ApiError (404)
 */
export function findPod(asked: SpecialRequest, name: ObjectName = asked.request.info): Promise<Pod> {
  return findObject<Pod>(asked, resources.pods, name);
}

/** Returns the EndpointSlices of a Service. */
export async function slicesOf(
  asked: SpecialRequest,
  { namespace, name: service }: ObjectName,
): Promise<readonly EndpointSlice[]> {
  const kind = kindOf(asked, resources.endpointSlices);
  const { items } = await kind.objects.list(`${namespace}/`, { kind: 'newest', limit: 0 });
  return items
    .map(({ bytes, revision }) => decodeFromStore(bytes, revision))
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === service)
    .map((slice) => slice as unknown as EndpointSlice);
}
