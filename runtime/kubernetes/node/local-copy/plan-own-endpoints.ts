/** Computes the endpoints of this node's pods, as the controller would. Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { planSlices, sliceManager } from '../../controllers/endpoints/plan-slices.ts';
import { serviceOfSlice } from '../../controllers/endpoints/write-slices.ts';

export interface ObservedEndpoints {
  readonly nodeName: string;
  /** The pods of this node, with their current status. */
  readonly pods: readonly ApiObject[];
  readonly services: readonly ApiObject[];
  /** The EndpointSlices that the API has reported last. */
  readonly slices: readonly ApiObject[];
}

/** Returns all EndpointSlices. Endpoints on other nodes, and slices that users have written, stay. */
export function planOwnEndpoints({
  nodeName,
  pods,
  services,
  slices,
}: ObservedEndpoints): readonly ApiObject[] {
  const ofOthers = slices.map((slice) => {
    const all = listAt(slice, 'endpoints');
    const endpoints = all.filter((endpoint) => stringAt(endpoint, 'nodeName') !== nodeName);
    const stays = endpoints.length === all.length || serviceOfSlice(slice, sliceManager) === null;
    return stays ? slice : ({ ...slice, endpoints } as ApiObject);
  });
  const byNamespace = Map.groupBy(pods, ({ metadata }) => metadata.namespace);
  const own = services.flatMap((service) =>
    slicesOf(service, byNamespace.get(service.metadata.namespace) ?? []),
  );
  return [...ofOthers, ...own];
}

function slicesOf(service: ApiObject, pods: readonly ApiObject[]): readonly ApiObject[] {
  return planSlices({ service, pods, slices: [], zones: new Map() }).flatMap((write, index) => {
    if (write.kind !== 'create' || listAt(write.object, 'endpoints').length === 0) return [];
    // No object of the API can have a name with a colon.
    const name = `${service.metadata.name}:${index}`;
    return [{ ...write.object, metadata: { ...write.object.metadata, name } }];
  });
}
