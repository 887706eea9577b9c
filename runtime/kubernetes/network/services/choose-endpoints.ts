/** Chooses the endpoints that get the connections of a Service (pkg/proxy/topology.go). Pure. */
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { isInRanges, normalAddress } from '../addresses.ts';

export interface Target {
  readonly address: string;
  readonly port: number;
  /** The mark of the endpoint's node, if the relay reaches it. */
  readonly relayMark?: number | undefined;
}

export interface Candidate extends Target {
  /** Whether the endpoint runs on this node. */
  readonly isLocal: boolean;
  readonly isReady: boolean;
  /** Whether the endpoint is terminating but still answers. */
  readonly isLeaving: boolean;
  /** The zones that should use the endpoint. Empty if the control plane gave no hint. */
  readonly zones: readonly string[];
  /** Whether this node should use the endpoint. Missing if the control plane gave no hint about nodes. */
  readonly isForThisNode?: boolean;
}

/** The properties of this node and of the cluster that affect the choice of endpoints. */
export interface Viewpoint {
  readonly nodeName: string;
  /** '' if this node is in no zone. */
  readonly zone: string;
  /**
   * Whether an endpoint is on a machine that the cluster has lost. `nodeName` is '' if the node is unknown.
   */
  readonly isLost: (nodeName: string, address: string) => boolean;
  /** The ranges in which `externalIPs` would take the traffic of others. Default: none. */
  readonly clusterRanges?: readonly string[];
  /** The same for the addresses in a Service's status. Default: none. */
  readonly podRanges?: readonly string[];
  /** The addresses by which network policies know this node's ingress. Default: none. */
  readonly ingressAddresses?: readonly string[];
  /** The addresses and ports that no Service gets (`management-ports.ts`). Default: none. */
  readonly managementKeys?: ReadonlySet<string>;
  /** Whether another Service owns this port of the address (`address-owners.ts`). Default: false. */
  readonly isTaken?: (address: string, port: string) => boolean;
  /** The marks of the nodes that the relay reaches, for a Service that asks for it. Default: none. */
  readonly relayMarks?: ReadonlyMap<string, number> | undefined;
}

/**
 * Returns the endpoints in the slices for one port of the Service. All slices must have the same address
 * family.
 */
export function candidatesOf(
  slices: readonly EndpointSlice[],
  portName: string,
  protocol: string,
  view: Viewpoint,
): readonly Candidate[] {
  const found = slices.flatMap(({ ports, endpoints }) => {
    const port = ports?.find((one) => (one.name ?? '') === portName && (one.protocol ?? 'TCP') === protocol);
    if (!port?.port) return [];
    const { port: number } = port;
    return (endpoints ?? []).flatMap(({ addresses, conditions, nodeName, hints }) => {
      // All addresses of an endpoint lead to the same process, so one is enough.
      const address = normalAddress(addresses?.[0] ?? '')?.text;
      if (address === undefined) return [];
      if (view.isLost(nodeName ?? '', address)) return [];
      // The relay does not carry the replies of a pod with `hostNetwork`.
      const relayMark = view.relayMarks?.get(nodeName ?? '');
      const isReady = conditions?.ready ?? true;
      return {
        address,
        port: number,
        isLocal: nodeName === view.nodeName,
        relayMark: relayMark && isInRanges(address, view.podRanges ?? []) ? relayMark : undefined,
        isReady,
        isLeaving: conditions?.terminating === true && (conditions.serving ?? isReady),
        zones: (hints?.forZones ?? []).map(({ name }) => name),
        ...(hints?.forNodes && { isForThisNode: hints.forNodes.some(({ name }) => name === view.nodeName) }),
      };
    });
  });
  // An endpoint can be in two slices while a controller moves it.
  const distinct = new Map(found.map((one) => [`${one.address} ${one.port}`, one]));
  return [...distinct].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, candidate]) => candidate);
}

/** Returns the endpoints for connections that may go to any node. */
export function chooseAnywhere(candidates: readonly Candidate[], zone: string): readonly Candidate[] {
  const serving = chooseServing(candidates);
  const here = serving.filter(({ isForThisNode }) => isForThisNode);
  if (here.length > 0 && serving.every(({ isForThisNode }) => isForThisNode !== undefined)) return here;
  const near = serving.filter(({ zones }) => zones.includes(zone));
  // Use the hints only if every endpoint has one. If some are missing, a controller is still changing the
  // hints.
  return near.length > 0 && serving.every(({ zones }) => zones.length > 0) ? near : serving;
}

/** Returns the endpoints for connections that must stay on this node. */
export function chooseLocal(candidates: readonly Candidate[]): readonly Candidate[] {
  return chooseServing(candidates.filter(({ isLocal }) => isLocal));
}

/** Endpoints that are terminating get connections only if no endpoint is ready. */
export function chooseServing(candidates: readonly Candidate[]): readonly Candidate[] {
  const ready = candidates.filter(({ isReady }) => isReady);
  return ready.length > 0 ? ready : candidates.filter(({ isLeaving }) => isLeaving);
}
