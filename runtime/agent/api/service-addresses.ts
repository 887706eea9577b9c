/**
 * Finds an address at which this node can reach a service. One of the service's endpoints is preferred,
 * because not every node can route to the service's own address. (k8s.io/apiserver/pkg/util/proxy)
 */

import { randomFraction } from '../../base/host/random.ts';
import type { ObjectLike } from '../../kubernetes/api/objects/object-bytes.ts';
import { type ApiObject, decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../kubernetes/api/schemas/generated/types/api-discovery-v1.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { storageKeyOf } from '../../kubernetes/apiserver/handlers/served-kind.ts';
import type { ResolveService } from '../../kubernetes/apiserver/outgoing/ask-webhook.ts';
import type { Resource } from '../../kubernetes/apiserver/resources/resource.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';

export function resolveServices(kinds: Kinds): ResolveService {
  return async (namespace, name, port) => {
    const kind = kinds.served(kinds.resource(resources.services) as Resource);
    const stored = await kind.objects.get(storageKeyOf(kind, namespace, name));
    if (stored === null) throw new Error(`service "${name}" not found`);
    const service: ObjectLike<Service> = decodeFromStore(stored.bytes, stored.revision);
    if (service.spec?.type === 'ExternalName') {
      return { host: service.spec?.externalName ?? '', port };
    }
    const entry = service.spec?.ports?.find((one) => one.port === port);
    if (entry === undefined) throw new Error(`no service port ${port} found for service "${name}"`);
    const endpoints = endpointsOf(await slicesOf(kinds, namespace, name), entry.name ?? '');
    const chosen = endpoints[Math.floor(randomFraction() * endpoints.length)];
    if (chosen !== undefined) return chosen;
    const host = service.spec?.clusterIP ?? '';
    if (host === '' || host === 'None') throw new Error(`no endpoints available for service "${name}"`);
    return { host, port };
  };
}

async function slicesOf(kinds: Kinds, namespace: string, name: string): Promise<readonly ApiObject[]> {
  const kind = kinds.served(kinds.resource(resources.endpointSlices) as Resource);
  const { items } = await kind.objects.list(`${namespace}/`, { kind: 'newest', limit: 0 });
  const all = items.map(({ bytes, revision }) => decodeFromStore(bytes, revision));
  return all.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name);
}

/** Returns the addresses of the ready endpoints. */
function endpointsOf(all: readonly ObjectLike<EndpointSlice>[], portName: string) {
  return all.flatMap((slice) => {
    const port = slice.ports?.find((one) => (one.name ?? '') === portName);
    const ready = (slice.endpoints ?? []).filter((one) => one.conditions?.ready !== false);
    const hosts = ready.flatMap((one) => (one.addresses ?? []).slice(0, 1));
    return port === undefined ? [] : hosts.map((host) => ({ host, port: port.port ?? 0 }));
  });
}
