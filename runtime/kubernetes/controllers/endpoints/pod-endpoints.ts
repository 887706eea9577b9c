/**
 * Finds the pods behind a Service, and the address and ports of each pod. Both the EndpointSlices
 * and the older Endpoints contain these addresses and ports. (pkg/controller/endpoint, k8s.io/endpointslice)
 * Pure.
 */
import { isIPv6 } from 'node:net';
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type {
  Container,
  ObjectReference,
  Service,
  ServicePort,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { oneOffContainerOf } from '../../api/service-commands.ts';
import { matcherOf } from '../../client/machinery/ownership.ts';
import { hasEnded, isReady } from '../../client/machinery/pod-state.ts';

export type Family = 'IPv4' | 'IPv6';

export interface PodPort {
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
  readonly appProtocol?: string;
}

export interface PodEndpoint {
  readonly address: string;
  readonly ports: readonly PodPort[];
  readonly pod: ObjectReference;
  readonly nodeName: string | null;
  /** The pod's host name in the DNS domain of the Service; null if it has none. */
  readonly hostname: string | null;
  /** The pod is ready, even if it is being deleted. */
  readonly isServing: boolean;
  readonly isTerminating: boolean;
}

export const headlessLabel = 'service.kubernetes.io/headless';

/** Whether the Service has a selector. Without one, a user or another controller writes its endpoints. */
export function hasSelector(service: ObjectLike<Service>): boolean {
  const { selector, type } = service.spec ?? {};
  return Object.keys(selector ?? {}).length > 0 && type !== 'ExternalName';
}

export function isHeadless(service: ObjectLike<Service>): boolean {
  return service.spec?.clusterIP === 'None';
}

export function selectsPod(service: ObjectLike<Service>, pod: ApiObject): boolean {
  const { selector = {} } = service.spec ?? {};
  return hasSelector(service) && matcherOf({ matchLabels: selector })(pod);
}

/** The address families of the Service; the preferred one comes first. */
export function familiesOf(service: ObjectLike<Service>): readonly Family[] {
  const { ipFamilies = [], clusterIP = '' } = service.spec ?? {};
  return ipFamilies.length > 0 ? (ipFamilies as readonly Family[]) : [isIPv6(clusterIP) ? 'IPv6' : 'IPv4'];
}

/** Leaves out pods that have ended, those of `trivet run`, and pods without an address of this family. */
export function podEndpoints(
  service: ApiObject,
  pods: readonly PodObject[],
  family: Family,
): readonly PodEndpoint[] {
  return pods
    .filter((pod) => selectsPod(service, pod) && !hasEnded(pod) && oneOffContainerOf(pod) === undefined)
    .flatMap((pod) => {
      const address = addressesOf(pod).find((one) => isIPv6(one) === (family === 'IPv6'));
      return address === undefined ? [] : [endpointOf(service, pod, address)];
    });
}

function endpointOf(service: ApiObject, object: PodObject, address: string): PodEndpoint {
  const { metadata = {}, spec } = object;
  const { namespace, name, uid } = metadata;
  const hasName = (spec?.hostname ?? '') !== '' && spec?.subdomain === service.metadata.name;
  return {
    address,
    ports: portsOf(service, object),
    pod: { kind: 'Pod', namespace, name, uid },
    nodeName: spec?.nodeName || null,
    hostname: hasName ? (spec?.hostname as string) : null,
    isServing: isReady(object),
    isTerminating: isDeleted(object),
  };
}

function addressesOf({ status }: PodObject): readonly string[] {
  const all = (status?.podIPs ?? []).flatMap(({ ip }) => (ip ? [ip] : []));
  return all.length === 0 && status?.podIP ? [status.podIP] : all;
}

/**
 * Returns the ports of the Service that this pod serves. A named target port can have a different number in
 * each pod. A pod that has no port of that name does not serve the Service's port.
 */
function portsOf(service: ObjectLike<Service>, pod: PodObject): readonly PodPort[] {
  const { ports = [] } = service.spec ?? {};
  return ports.flatMap((port) => {
    const number = targetOf(port, pod);
    if (number === null) return [];
    const { name = '', protocol = 'TCP', appProtocol } = port;
    return [{ name, port: number, protocol, ...(appProtocol === undefined ? {} : { appProtocol }) }];
  });
}

function targetOf({ port, targetPort, protocol = 'TCP' }: ServicePort, { spec }: PodObject): number | null {
  if (typeof targetPort !== 'string') return targetPort || port;
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const found = [...(spec?.containers ?? []), ...sidecars]
    .flatMap(({ ports = [] }: Container) => ports)
    .find((one) => one.name === targetPort && (one.protocol ?? 'TCP') === protocol);
  return found?.containerPort ?? null;
}
