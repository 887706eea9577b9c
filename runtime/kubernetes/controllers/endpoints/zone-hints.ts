/**
 * Distributes the ready endpoints of a Service with `service.kubernetes.io/topology-mode: Auto` over the
 * zones, in proportion to the processors of each zone. (k8s.io/endpointslice/topologycache) Pure.
 */
import type { ApiObject, NodeObject } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import { nanosOf } from '../../api/quantities.ts';
import type { Endpoint } from '../../api/schemas/generated/types/api-discovery-v1.ts';

export const zoneLabel = 'topology.kubernetes.io/zone';
/** No hints are given if an endpoint would get more than this multiple of its fair share of the traffic. */
const maxLoad = 1.2;

export function wantsZoneHints({ metadata }: ApiObject): boolean {
  const mode =
    metadata.annotations?.['service.kubernetes.io/topology-aware-hints'] ||
    (metadata.annotations?.['service.kubernetes.io/topology-mode'] ?? '');
  return mode === 'Auto' || mode === 'auto';
}

/**
 * Returns the number of CPUs of the ready nodes in each zone. Empty if a ready node has no zone or no CPU.
 */
export function processorsByZone(nodes: readonly NodeObject[]): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const node of nodes.filter((one) => hasCondition(one, 'Ready'))) {
    const zone = node.metadata.labels?.[zoneLabel] ?? '';
    const nanos = Number(nanosOf(node.status?.allocatable?.cpu || '0'));
    if (zone === '' || nanos === 0) return new Map();
    sums.set(zone, (sums.get(zone) ?? 0) + nanos);
  }
  return sums;
}

/** Returns the zone that each ready endpoint serves. Empty if the endpoints cannot be distributed fairly. */
export function zoneHints(
  endpoints: readonly Endpoint[],
  processors: ReadonlyMap<string, number>,
): ReadonlyMap<Endpoint, string> {
  const ready = endpoints
    .filter(({ conditions }) => conditions?.ready)
    .toSorted((a, b) => (a.addresses.join() < b.addresses.join() ? -1 : 1));
  const total = [...processors.values()].reduce((a, b) => a + b, 0);
  const zones = [...processors.keys()].sort().map((name) => {
    const fair = (ready.length * (processors.get(name) ?? 0)) / total;
    return { name, fair, least: Math.ceil(fair / maxLoad), own: ready.filter(({ zone }) => zone === name) };
  });
  const needed = zones.reduce((sum, { least }) => sum + least, 0);
  if (zones.length < 2 || needed > ready.length || ready.some(({ zone }) => !zone)) return new Map();
  const hints = new Map(ready.map((endpoint) => [endpoint, endpoint.zone ?? '']));
  // The zones with the largest surplus give endpoints to the zones that have too few.
  const spare = [
    ...ready.filter(({ zone = '' }) => !processors.has(zone)),
    ...zones
      .flatMap(({ own, fair, least }) =>
        own.map((one, index) => ({ one, surplus: index - fair })).slice(least),
      )
      .sort((a, b) => b.surplus - a.surplus)
      .map(({ one }) => one),
  ];
  for (const { name, least, own } of zones)
    for (const endpoint of spare.splice(0, Math.max(0, least - own.length))) hints.set(endpoint, name);
  return hints;
}
