/**
 * The service `default/kubernetes`, through which pods reach the API, and its endpoints: the members of the
 * cluster. (pkg/controlplane/controller/kubernetesservice, pkg/controlplane/reconcilers) Pure.
 */
import { isIPv6 } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { checkOrdinaryAddress } from '../../apiserver/kinds/meta/addresses.ts';
import { type ResourceName, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

export interface KubernetesService {
  /** The first address of the service range. */
  readonly clusterIp: string;
  /** The address of the cluster's DNS server, in the same range. */
  readonly dnsIp: string;
  /** The port of the API, the same on every member. */
  readonly port: number;
  /** The addresses of the members that serve the API. */
  readonly addresses: readonly string[];
  /** The names of those members that have only IPv6. Pods reach them inside the pod network. */
  readonly withoutIpv4?: readonly string[];
}

export interface ObservedService {
  readonly wanted: KubernetesService;
  /** This field and the next two are null if their object does not exist. */
  readonly service: ApiObject | null;
  readonly endpoints: ApiObject | null;
  readonly slice: ApiObject | null;
}

export const kubernetesServiceRef = { namespace: 'default', name: 'kubernetes' } as const;

/**
 * Plans the service and its endpoints. An existing service is not changed: a user may have edited it, and
 * pods know its address.
 */
export function planKubernetesService({
  wanted,
  service,
  endpoints,
  slice,
}: ObservedService): readonly Write[] {
  const addresses = addressesOf(wanted);
  const made: Write[] = service === null ? [createOf(resources.services, serviceObject(wanted))] : [];
  // If no member has a usable address, keep the existing endpoints.
  if (addresses.length === 0) return made;
  return [
    ...made,
    ...replaced(resources.endpoints, endpoints, endpointsObject(wanted.port, addresses)),
    ...replaced(resources.endpointSlices, slice, sliceObject(wanted.port, addresses)),
  ];
}

/**
 * The distinct addresses of the service's IP family, sorted so that the order is stable. Link-local addresses
 * are left out: endpoints cannot have them, and pods could not reach them.
 */
function addressesOf({ clusterIp, addresses }: KubernetesService): readonly string[] {
  const fit = (address: string): boolean =>
    isIPv6(address) === isIPv6(clusterIp) && checkOrdinaryAddress(address, 'ip').length === 0;
  return [...new Set(addresses)].filter(fit).sort();
}

function replaced(of: ResourceName, existing: ApiObject | null, wanted: ApiObject): Write[] {
  if (existing === null) return [createOf(of, wanted)];
  const { metadata, ...content } = wanted;
  const labels = { ...existing.metadata.labels, ...metadata.labels };
  const next = { ...existing, ...content, metadata: { ...existing.metadata, labels } };
  return isDeepStrictEqual(next, existing) ? [] : [{ kind: 'update', of, object: next }];
}

function createOf(of: ResourceName, object: ApiObject): Write {
  return { kind: 'create', of, object };
}

function serviceObject({ clusterIp, port }: KubernetesService): ApiObject {
  const labels = { component: 'apiserver', provider: 'kubernetes' };
  return {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { ...kubernetesServiceRef, labels },
    spec: {
      type: 'ClusterIP',
      clusterIP: clusterIp,
      sessionAffinity: 'None',
      ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: port }],
      ipFamilies: [isIPv6(clusterIp) ? 'IPv6' : 'IPv4'],
      ipFamilyPolicy: 'SingleStack',
    },
  };
}

function endpointsObject(port: number, addresses: readonly string[]): ApiObject {
  // This file also plans the EndpointSlice, so the mirroring controller must not create one.
  const labels = { 'endpointslice.kubernetes.io/skip-mirror': 'true' };
  const subset = {
    addresses: addresses.map((ip) => ({ ip })),
    ports: [{ name: 'https', port, protocol: 'TCP' }],
  };
  return {
    kind: 'Endpoints',
    apiVersion: 'v1',
    metadata: { ...kubernetesServiceRef, labels },
    subsets: [subset],
  };
}

function sliceObject(port: number, addresses: readonly string[]): ApiObject {
  const labels = { 'kubernetes.io/service-name': kubernetesServiceRef.name };
  return {
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    metadata: { ...kubernetesServiceRef, labels },
    addressType: isIPv6(addresses[0] as string) ? 'IPv6' : 'IPv4',
    endpoints: addresses.map((address) => ({ addresses: [address], conditions: { ready: true } })),
    ports: [{ name: 'https', port, protocol: 'TCP' }],
  };
}
