/**
 * Rearranges the subsets of an Endpoints object into a canonical form. Each port is in only one subset. Ports
 * share a subset if they have the same ready addresses and the same unready ones.
 * (pkg/api/v1/endpoints/util.go, RepackSubsets) The kube-apiserver sorts ports and subsets by a hash of Go's
 * output; here they are sorted by their content. Pure.
 */

import type {
  EndpointAddress,
  EndpointPort,
  EndpointSubset,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import { compareAsBytes } from '../../../api/schemas/protobuf/json-value.ts';

/** Whether an address is ready, by its key. */
type Readiness = Map<string, boolean>;

export function repackSubsets(subsets: readonly EndpointSubset[]): readonly EndpointSubset[] {
  const addresses = new Map<string, EndpointAddress>();
  const byPort = new Map<string, { readonly port: EndpointPort | null; readonly ready: Readiness }>();
  for (const subset of subsets) {
    const ports = subset.ports ?? [];
    // Keep the addresses of a subset without ports: `null` stands for the missing port.
    for (const port of ports.length === 0 ? [null] : ports) {
      const key = stringifyJson(port);
      const entry = byPort.get(key) ?? { port, ready: new Map() };
      byPort.set(key, entry);
      addAddresses(subset.addresses, true, addresses, entry.ready);
      addAddresses(subset.notReadyAddresses, false, addresses, entry.ready);
    }
  }
  return groupPorts(
    [...byPort.values()].filter(({ ready }) => ready.size > 0),
    addresses,
  );
}

/**
 * Adds the addresses of a subset to `addresses` and `ready`. An address is ready for a port only if it is
 * ready in all subsets with this port. Its other fields are taken from its first occurrence.
 */
function addAddresses(
  given: readonly EndpointAddress[] | undefined,
  isReady: boolean,
  addresses: Map<string, EndpointAddress>,
  ready: Readiness,
): void {
  for (const address of given ?? []) {
    const key = keyOf(address);
    if (!addresses.has(key)) addresses.set(key, address);
    ready.set(key, isReady && ready.get(key) !== false);
  }
}

/**
 * Returns a key that is the same for equal addresses. The key includes the pod, because a new pod can get the
 * address of a deleted pod.
 */
function keyOf({ ip, targetRef }: EndpointAddress): string {
  return `${ip}\0${targetRef?.uid ?? ''}`;
}

function groupPorts(
  entries: readonly { readonly port: EndpointPort | null; readonly ready: Readiness }[],
  addresses: ReadonlyMap<string, EndpointAddress>,
): readonly EndpointSubset[] {
  const groups = new Map<string, { readonly ready: Readiness; readonly ports: EndpointPort[] }>();
  for (const { port, ready } of entries) {
    const key = stringifyJson([...ready].sort(([a], [b]) => compareAsBytes(a, b)));
    const group = groups.get(key) ?? { ready, ports: [] };
    groups.set(key, group);
    if (port !== null) group.ports.push(port);
  }
  const packed = [...groups.values()].map(({ ready, ports }) => {
    const pick = (state: boolean): readonly EndpointAddress[] =>
      [...ready]
        .filter(([, isReady]) => isReady === state)
        .map(([key]) => addresses.get(key) as EndpointAddress)
        .sort((a, b) => compareAsBytes(keyOf(a), keyOf(b)));
    return subsetOf(pick(true), pick(false), ports.toSorted(comparePorts));
  });
  return packed
    .map((subset) => [stringifyJson(subset), subset] as const)
    .sort(([a], [b]) => compareAsBytes(a, b))
    .map(([, subset]) => subset);
}

function subsetOf(
  ready: readonly EndpointAddress[],
  notReady: readonly EndpointAddress[],
  ports: readonly EndpointPort[],
): EndpointSubset {
  return {
    ...(ready.length === 0 ? {} : { addresses: ready }),
    ...(notReady.length === 0 ? {} : { notReadyAddresses: notReady }),
    ...(ports.length === 0 ? {} : { ports }),
  };
}

function comparePorts(a: EndpointPort, b: EndpointPort): number {
  return a.port - b.port || compareAsBytes(stringifyJson(a), stringifyJson(b));
}
