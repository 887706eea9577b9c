/**
 * If a Service has no selector, a user writes its Endpoints. These Endpoints are copied into EndpointSlices,
 * because the network code reads only slices. (pkg/controller/endpointslicemirroring) Pure.
 */
import { isIPv6 } from 'node:net';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type {
  EndpointAddress,
  EndpointPort,
  Endpoints,
  Service,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import type { Family } from './pod-endpoints.ts';
import { planSliceWrites, type ServingEndpoint, serviceOfSlice } from './write-slices.ts';

export interface ObservedMirror {
  /** `service` and `endpoints` are each null if the object does not exist. */
  readonly service: ObjectLike<Service> | null;
  readonly endpoints: ObjectLike<Endpoints> | null;
  /** The EndpointSlices in the namespace. */
  readonly slices: readonly ApiObject[];
}

/** The value of the label `managed-by` on the slices of this controller. */
export const mirrorManager = 'endpointslicemirroring-controller.k8s.io';
const skipLabel = 'endpointslice.kubernetes.io/skip-mirror';
const electionAnnotation = 'control-plane.alpha.kubernetes.io/leader';

/**
 * Plans the EndpointSlices for Endpoints that a user has written. Does nothing if the Endpoints were deleted:
 * the garbage collector then deletes their slices.
 */
export function planMirror({ service, endpoints, slices }: ObservedMirror): readonly Write[] {
  if (endpoints === null) return [];
  const { namespace, name, labels = {}, annotations } = endpoints.metadata;
  const { selector = {} } = service?.spec ?? {};
  const isMirrored =
    service !== null &&
    Object.keys(selector).length === 0 &&
    labels[skipLabel] !== 'true' &&
    !Object.hasOwn(annotations ?? {}, electionAnnotation);
  if (!isMirrored) {
    const own = slices.filter((slice) => serviceOfSlice(slice, mirrorManager) === `${namespace}/${name}`);
    return own.map((slice) => removalOf(resources.endpointSlices, slice));
  }
  const all = (endpoints.subsets ?? []).flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }) => [
    ...addresses.map((address) => mirrored(address, ports, true)),
    ...notReadyAddresses.map((address) => mirrored(address, ports, false)),
  ]);
  const byFamily = Map.groupBy(
    all,
    ({ endpoint }): Family => (isIPv6(endpoint.addresses[0]!) ? 'IPv6' : 'IPv4'),
  );
  const wanted = byFamily.size === 0 ? new Map([['IPv4' as const, []]]) : byFamily;
  return planSliceWrites({ object: endpoints, manager: mirrorManager, labels }, wanted, slices);
}

function mirrored(
  { ip, hostname, nodeName, targetRef }: EndpointAddress,
  ports: readonly EndpointPort[],
  ready: boolean,
): ServingEndpoint {
  const endpoint = {
    addresses: [ip],
    conditions: { ready },
    ...(hostname === undefined ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(targetRef === undefined ? {} : { targetRef }),
  };
  return { ports, endpoint };
}
