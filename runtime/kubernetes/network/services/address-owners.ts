/**
 * The table of all claims to ports: addresses of Services, node ports and host ports. Nodes forward only for
 * a port's owner, the API refuses new rivals, and the addon `load-balancer` gives them no address. Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { normalAddress } from '../addresses.ts';
import { hostClaimsOf, portKey } from './host-claims.ts';
import { everyPortOf } from './port-ranges.ts';
import { isForwarded, isServedByHost, loadBalancerAddresses, whyTooLarge } from './service-elements.ts';

/** The ways to name an address, the strongest first. Within one of them, the oldest Service wins. */
const sources = ['ingress', 'clusterIPs', 'status', 'externalIPs'] as const;
export type Source = (typeof sources)[number];

export interface Claims {
  readonly addresses: ReadonlyMap<string, Source>;
  /** In the form of `nft`, such as `tcp . 80`. */
  readonly ports: ReadonlySet<string>;
  /** In the same form. They are at all addresses of the nodes. */
  readonly nodePorts: ReadonlySet<string>;
}

export interface Rival {
  /** Such as `the Service shop/web`. */
  readonly title: string;
  readonly namespace: string;
  readonly way: Source | 'nodePort' | 'hostPort';
}

interface HostClaim extends Rival {
  /** '' for all addresses of a node. */
  readonly address: string;
}

/** Lower ports cannot meet a node port. */
const firstNodePort = 30_000;

export interface Claimant extends Claims {
  /** `NAMESPACE/NAME`. */
  readonly key: string;
  readonly created: string;
}

export function claimsOf(service: Service): Claims {
  const { clusterIP = '', clusterIPs = [clusterIP], externalIPs = [], ports = [] } = service.spec ?? {};
  const forwards = isForwarded(service) && whyTooLarge(service, []) === null;
  const named: Record<Source, readonly string[]> = {
    ingress: isServedByHost(service) ? statusAddresses(service) : [],
    clusterIPs,
    status: forwards ? loadBalancerAddresses(service) : [],
    externalIPs: forwards ? externalIPs : [],
  };
  const addresses = new Map<string, Source>();
  for (const source of sources.toReversed())
    for (const { text } of named[source].flatMap((one) => normalAddress(one) ?? []))
      addresses.set(text, source);
  return {
    addresses,
    ports: new Set(everyPortOf(service).map(({ port, protocol }) => portKey(port, protocol))),
    nodePorts: new Set(
      ports.flatMap(({ nodePort, protocol }) => (forwards && nodePort ? portKey(nodePort, protocol) : [])),
    ),
  };
}

/** Returns the addresses that a load balancer has given, whether nodes forward them or not. */
export function statusAddresses({ status }: Service): readonly string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => normalAddress(ip)?.text ?? []);
}

/** Such as `80/TCP of 192.0.2.1`. The address null stands for those of the nodes. */
export function describePort(address: string | null, port: string): string {
  return `${port.toUpperCase().split(' . ').reverse().join('/')} of ${address ?? 'the nodes'}`;
}

export class AddressOwners {
  /** For each Service that has lost a port, full sentences about the first one. */
  readonly losses = new Map<string, string>();
  readonly #byKey = new Map<string, Claimant>();
  /** The strongest first. */
  readonly #byAddress = new Map<string, readonly Claimant[]>();
  /** The Services that have a port from `firstNodePort` on, as a node port or at an address. */
  readonly #byHighPort = new Map<string, readonly Claimant[]>();
  /** By the kind of their objects, and by port. */
  readonly #hostClaims = new Map<string, ReadonlyMap<string, readonly HostClaim[]>>();
  readonly #isFloating: (address: string) => boolean;
  readonly #nodeAddresses: () => ReadonlySet<string>;

  /**
   * The ingress owns only floating addresses. At a node's own address, an application may take its ports.
   * @param nodeAddresses update all Services after they have changed
   */
  constructor(
    isFloating: (address: string) => boolean,
    nodeAddresses = (): ReadonlySet<string> => new Set(),
  ) {
    this.#isFloating = isFloating;
    this.#nodeAddresses = nodeAddresses;
  }

  /** Replaces the host ports of all objects of a kind: pods, or workloads with a template for pods. */
  putHostPorts(kind: string, objects: readonly ApiObject[]): void {
    const claims = objects.flatMap((object) => {
      const { namespace = '', name } = object.metadata;
      const rival = { title: `the ${kind} ${namespace}/${name}`, namespace, way: 'hostPort' } as const;
      return hostClaimsOf(object).map((claim) => ({ ...rival, ...claim }));
    });
    this.#hostClaims.set(
      kind,
      Map.groupBy(claims, ({ port }) => port),
    );
  }

  /**
   * Returns the given keys, and those of the Services that may have won or lost a port.
   * @param changes a deleted Service is null
   */
  update(changes: readonly (readonly [key: string, service: Service | null])[]): ReadonlySet<string> {
    const affected = new Set<string>();
    for (const [key, service] of changes)
      for (const one of [key, ...this.#put(key, service)]) affected.add(one);
    for (const key of affected) {
      const loss = this.#explainLoss(key);
      if (loss === null) this.losses.delete(key);
      else this.losses.set(key, loss);
    }
    return affected;
  }

  /** Returns the keys of its rivals, before and after the change. */
  #put(key: string, service: Service | null): ReadonlySet<string> {
    const before = this.#byKey.get(key);
    const next = service && { ...claimsOf(service), key, created: service.metadata?.creationTimestamp ?? '' };
    if (next === null) this.#byKey.delete(key);
    else this.#byKey.set(key, next);
    const ports = new Set([...(before?.ports ?? []), ...(next?.ports ?? [])]);
    const rivals = new Set<string>();
    const highPorts = highPortsOf(next);
    for (const port of highPortsOf(before).union(highPorts)) {
      const others = (this.#byHighPort.get(port) ?? []).filter((one) => one !== before);
      for (const one of others) rivals.add(one.key);
      const all = next && highPorts.has(port) ? [...others, next] : others;
      if (all.length === 0) this.#byHighPort.delete(port);
      else this.#byHighPort.set(port, all);
    }
    for (const address of new Set([...(before?.addresses.keys() ?? []), ...(next?.addresses.keys() ?? [])])) {
      const all = this.at(address).filter((one) => one !== before);
      for (const one of all) if ([...one.ports].some((port) => ports.has(port))) rivals.add(one.key);
      if (next?.addresses.has(address)) {
        const rankOf = (one: Claimant) =>
          `${sources.indexOf(one.addresses.get(address)!)} ${one.created} ${one.key}`;
        all.splice(all.findLastIndex((one) => rankOf(one) < rankOf(next)) + 1, 0, next);
      }
      if (all.length === 0) this.#byAddress.delete(address);
      else this.#byAddress.set(address, all);
    }
    return rivals;
  }

  /** Returns the Services that name the address. */
  at(address: string): readonly Claimant[] {
    return this.#byAddress.get(address) ?? [];
  }

  isOfNode(address: string): boolean {
    return this.#nodeAddresses().has(address);
  }

  /** Whether a host port must give way to a Service. The address '' stands for all addresses of a node. */
  readonly isTaken = (address: string, port: string): boolean =>
    (address === '' ? this.#nodePortOwner(port) : this.ownerOf(address, port)) !== undefined;

  #nodePortOwner(port: string): Claimant | undefined {
    return this.#byHighPort.get(port)?.find(({ nodePorts }) => nodePorts.has(port));
  }

  /** Returns the Service that gets the traffic. Only without one does a host port get it. */
  ownerOf(address: string, port: string): Claimant | undefined {
    const named = this.at(address).find(
      (one) => one.ports.has(port) && (one.addresses.get(address) !== 'ingress' || this.#isFloating(address)),
    );
    const atNodes = this.isOfNode(address) ? this.#nodePortOwner(port) : undefined;
    if (named === undefined || atNodes === undefined) return named ?? atNodes;
    return named.addresses.get(address) === 'clusterIPs' || named.created < atNodes.created ? named : atNodes;
  }

  /**
   * Returns all claims that a new one would meet. A host port counts on every node, because its pod can move.
   * @param address null for all addresses of the nodes
   */
  rivalsAt(address: string | null, port: string): readonly Rival[] {
    const addresses = address === null ? [...this.#nodeAddresses()] : [address];
    const isAtNodes = address === null || this.isOfNode(address);
    const named = addresses.flatMap((one) =>
      this.at(one).flatMap((claimant) =>
        claimant.ports.has(port) ? asRival(claimant, claimant.addresses.get(one)!) : [],
      ),
    );
    const nodePort = isAtNodes ? this.#nodePortOwner(port) : undefined;
    const ofPods = [...this.#hostClaims.values()]
      .flatMap((byPort) => byPort.get(port) ?? [])
      .filter((claim) => (claim.address === '' ? isAtNodes : addresses.includes(claim.address)));
    return [...named, ...(nodePort ? [asRival(nodePort, 'nodePort')] : []), ...ofPods];
  }

  /**
   * Returns full sentences if a Service of another namespace has a host port of the pod. Within a namespace,
   * charts often declare both ways to one program.
   * @param addresses those of the pod's node
   */
  explainLossOfPod(pod: Pod, addresses: readonly string[]): string | null {
    const { namespace, name } = pod.metadata ?? {};
    for (const { port, address: hostAddress } of hostClaimsOf(pod))
      for (const address of hostAddress === '' ? addresses : [hostAddress]) {
        const owner = this.ownerOf(address, port)?.key;
        if (owner && !owner.startsWith(`${namespace}/`))
          return explainLoss(address, port, owner, `the pod ${namespace}/${name}`);
      }
    return null;
  }

  #explainLoss(key: string): string | null {
    const { addresses = [], ports = [], nodePorts = [] } = this.#byKey.get(key) ?? {};
    const wanted = [
      ...[...addresses].flatMap(([address, source]) => (source === 'ingress' ? [] : { address, ports })),
      ...[...nodePorts]
        .filter((port) => (this.#byHighPort.get(port)?.length ?? 0) > 1)
        .flatMap((port) => [...this.#nodeAddresses()].map((address) => ({ address, ports: [port] }))),
    ];
    for (const { address, ports: own } of wanted)
      for (const port of own) {
        const owner = this.ownerOf(address, port)?.key;
        if (owner !== key) return explainLoss(address, port, owner, key);
      }
    return null;
  }
}

function highPortsOf(claims: Claims | null | undefined): ReadonlySet<string> {
  if (!claims) return new Set();
  const isPublished = [...claims.addresses.values()].some((source) => source !== 'clusterIPs');
  const high = [...claims.ports].filter(
    (port) => isPublished && Number(port.split(' . ')[1]) >= firstNodePort,
  );
  return new Set([...claims.nodePorts, ...high]);
}

function asRival({ key }: Claimant, way: Rival['way']): Rival {
  return { title: `the Service ${key}`, namespace: key.split('/')[0] ?? '', way };
}

function explainLoss(address: string, port: string, owner: string | undefined, loser: string): string {
  return `The port ${describePort(address, port)} belongs to the Service ${owner}, and is not forwarded to ${loser}. Choose another address or port.`;
}
