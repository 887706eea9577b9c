/**
 * Finds an address at which this node can reach a service. One of the service's endpoints is preferred,
 * because not every node can route to the service's own address. (k8s.io/apiserver/pkg/util/proxy)
 */

import { randomFraction } from '../../base/host/random.ts';
import { type ApiObject, decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import { listAt, numberAt, objectAt, stringAt, stringsAt } from '../../kubernetes/api/objects/read-path.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { storageKeyOf } from '../../kubernetes/apiserver/handlers/served-kind.ts';
import type { ResolveService } from '../../kubernetes/apiserver/outgoing/ask-webhook.ts';
import type { Resource } from '../../kubernetes/apiserver/resources/resource.ts';

const services = { group: '', version: 'v1', resource: 'services' };
const slices = { group: 'discovery.k8s.io', version: 'v1', resource: 'endpointslices' };

export function resolveServices(kinds: Kinds): ResolveService {
  return async (namespace, name, port) => {
    const kind = kinds.served(kinds.resource(services) as Resource);
    const stored = await kind.objects.get(storageKeyOf(kind, namespace, name));
    if (stored === null) throw new Error(`service "${name}" not found`);
    const service = decodeFromStore(stored.bytes, stored.revision);
    if (stringAt(service, 'spec', 'type') === 'ExternalName') {
      return { host: stringAt(service, 'spec', 'externalName'), port };
    }
    const entry = listAt(service, 'spec', 'ports').find((one) => numberAt(one, 'port') === port);
    if (entry === undefined) throw new Error(`no service port ${port} found for service "${name}"`);
    const endpoints = endpointsOf(await slicesOf(kinds, namespace, name), stringAt(entry, 'name'));
    const chosen = endpoints[Math.floor(randomFraction() * endpoints.length)];
    if (chosen !== undefined) return chosen;
    const host = stringAt(service, 'spec', 'clusterIP');
    if (host === '' || host === 'None') throw new Error(`no endpoints available for service "${name}"`);
    return { host, port };
  };
}

async function slicesOf(kinds: Kinds, namespace: string, name: string): Promise<readonly ApiObject[]> {
  const kind = kinds.served(kinds.resource(slices) as Resource);
  const { items } = await kind.objects.list(`${namespace}/`, { kind: 'newest', limit: 0 });
  const all = items.map(({ bytes, revision }) => decodeFromStore(bytes, revision));
  return all.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name);
}

/** Returns the addresses of the ready endpoints. */
function endpointsOf(all: readonly ApiObject[], portName: string) {
  return all.flatMap((slice) => {
    const port = listAt(slice, 'ports').find((one) => stringAt(one, 'name') === portName);
    const ready = listAt(slice, 'endpoints').filter((one) => objectAt(one, 'conditions').ready !== false);
    const hosts = ready.flatMap((one) => stringsAt(one, 'addresses').slice(0, 1));
    return port === undefined ? [] : hosts.map((host) => ({ host, port: numberAt(port, 'port') }));
  });
}
