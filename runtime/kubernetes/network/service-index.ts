/** Finds the EndpointSlices of a Service, and reports which Services have changed. */
import type { ApiObject } from '../api/objects/object-bytes.ts';
import type { Service } from '../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../api/schemas/generated/types/api-discovery-v1.ts';
import type { Informers } from '../client/machinery/informers.ts';
import { keyOf, resources } from '../client/object-ref.ts';

export type ServiceIndex = ReturnType<typeof openServiceIndex>;

const serviceLabel = 'kubernetes.io/service-name';

export function openServiceIndex(informers: Informers) {
  const services = informers.of(resources.services);
  const slices = informers.of(resources.endpointSlices);
  const byService = new Map<string, Map<string, EndpointSlice>>();
  const listeners: ((key: string) => void)[] = [];
  const tell = (key: string): void => {
    for (const listener of listeners) listener(key);
  };
  services.listen(({ old, next }) => tell(keyOf((next ?? old) as ApiObject)));
  slices.listen(({ old, next }) => {
    const owners = new Set<string>();
    if (old !== null) {
      const owner = ownerOf(old);
      owners.add(owner);
      byService.get(owner)?.delete(keyOf(old));
      if (byService.get(owner)?.size === 0) byService.delete(owner);
    }
    if (next !== null) {
      const owner = ownerOf(next);
      owners.add(owner);
      const own = byService.get(owner) ?? new Map<string, EndpointSlice>();
      byService.set(owner, own.set(keyOf(next), next));
    }
    for (const owner of owners) tell(owner);
  });
  return {
    synced: Promise.all([services.synced, slices.synced]),
    /** The keys of all Services: `NAMESPACE/NAME`. */
    keys: (): readonly string[] => services.lister.all().map(keyOf),
    service: (key: string): Service | null => services.lister.byKey(key),
    /** Whether the namespace has a Service. */
    hasNamespace: (name: string) => services.lister.inNamespace(name).length > 0,
    slices: (key: string): readonly EndpointSlice[] => [...(byService.get(key)?.values() ?? [])],
    /** Calls the listener with the key of each Service that has changed, or whose endpoints have changed. */
    listen: (listener: (key: string) => void) => {
      listeners.push(listener);
      for (const key of services.lister.all().map(keyOf)) listener(key);
    },
  };
}

function ownerOf({ metadata: { namespace = '', labels = {} } }: ApiObject): string {
  return `${namespace}/${labels[serviceLabel] ?? ''}`;
}
