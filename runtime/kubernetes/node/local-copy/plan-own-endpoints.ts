/** Computes the endpoints of this node's pods, as the controller would. Pure. */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { planSlices, sliceManager } from '../../controllers/endpoints/plan-slices.ts';
import { serviceOfSlice } from '../../controllers/endpoints/write-slices.ts';

export interface ObservedEndpoints {
  readonly nodeName: string;
  /** The pods of this node, with their current status. */
  readonly pods: readonly ApiObject[];
  readonly services: readonly ApiObject[];
  /** The EndpointSlices that the API has reported last. */
  readonly slices: readonly ObjectLike<EndpointSlice>[];
}

/** Returns all EndpointSlices. Endpoints on other nodes, and slices that users have written, stay. */
export function planOwnEndpoints({
  nodeName,
  pods,
  services,
  slices,
}: ObservedEndpoints): readonly ApiObject[] {
  const ofOthers = slices.map((slice) => {
    const all = slice.endpoints ?? [];
    const endpoints = all.filter((endpoint) => (endpoint.nodeName ?? '') !== nodeName);
    const stays = endpoints.length === all.length || serviceOfSlice(slice, sliceManager) === null;
    return stays ? slice : { ...slice, endpoints };
  });
  const byNamespace = Map.groupBy(pods, ({ metadata }) => metadata.namespace);
  const own = services.flatMap((service) =>
    slicesOf(service, byNamespace.get(service.metadata.namespace) ?? []),
  );
  return [...ofOthers, ...own];
}

function slicesOf(service: ApiObject, pods: readonly ApiObject[]): readonly ApiObject[] {
  return planSlices({ service, pods, slices: [], zones: new Map() }).flatMap((write, index) => {
    if (write.kind !== 'create' || !hasEndpoints(write.object)) return [];
    // No object of the API can have a name with a colon.
    const name = `${service.metadata.name}:${index}`;
    return [{ ...write.object, metadata: { ...write.object.metadata, name } }];
  });
}

function hasEndpoints({ endpoints }: ObjectLike<EndpointSlice>): boolean {
  return (endpoints ?? []).length > 0;
}
