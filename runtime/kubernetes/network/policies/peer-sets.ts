/** Collects the sets of addresses that rules refer to. Rules with equal selectors share a set. Pure. */
import type { NetworkPolicyPeer } from '../../api/schemas/generated/types/api-networking-v1.ts';
import type { LabelSelector } from '../../api/schemas/generated/types/meta-v1.ts';
import { type Labels, matchesLabels, type Requirement } from '../../api/selectors/label-selector.ts';
import { requirementsOf } from '../../apiserver/kinds/meta/selection.ts';
import { type Family, normalAddress } from '../addresses.ts';
import type { Peer } from './peers.ts';
import { type NamedSet, nameOf } from './ruleset.ts';

export interface KnownPeers {
  /** The pods of this node. */
  readonly local: readonly Peer[];
  readonly others: readonly Peer[];
  /** The labels of each namespace. */
  readonly namespaces: ReadonlyMap<string, Labels>;
}

const addressTypes = { ip: 'ipv4_addr', ip6: 'ipv6_addr' } as const;

export class PeerSets {
  readonly sets = new Map<string, NamedSet>();
  /** The keys of the other nodes' pods that are in a set. */
  readonly usedPods = new Set<string>();
  readonly #known: KnownPeers;
  readonly #all: readonly Peer[];
  readonly #byLabel = new Map<string, ReadonlyMap<string | undefined, readonly Peer[]>>();
  readonly #byNamespace: ReadonlyMap<string, readonly Peer[]>;

  constructor(known: KnownPeers) {
    this.#known = known;
    this.#all = [...known.local, ...known.others];
    this.#byNamespace = Map.groupBy(this.#all, ({ namespace }) => namespace);
  }

  /** Returns the name of the set with the pods that a policy of this namespace selects. */
  selected(family: Family, namespace: string, { namespaceSelector, podSelector }: NetworkPolicyPeer): string {
    const name = nameOf('pods', [family, namespaceSelector ?? namespace, podSelector ?? {}]);
    if (this.sets.has(name)) return name;
    const ofPods = requirementsOf(podSelector ?? {});
    const namespaces = new Set(namespaceSelector ? this.#namespacesOf(namespaceSelector) : [namespace]);
    const addresses = this.#candidates(namespaces, ofPods)
      .filter((peer) => namespaces.has(peer.namespace) && matchesLabels(ofPods, peer.labels))
      .flatMap((peer) => this.#use(family, peer));
    this.sets.set(name, { type: addressTypes[family], elements: new Set(addresses) });
    return name;
  }

  /** Returns the name of the set with the address and number of each port of this name. */
  namedPort(family: Family, scope: 'local' | 'all', protocol: string, portName: string): string {
    const name = nameOf('ports', [family, scope, protocol, portName]);
    if (this.sets.has(name)) return name;
    const elements = (scope === 'local' ? this.#known.local : this.#all).flatMap((peer) =>
      peer.ports
        .filter((one) => one.name === portName && one.protocol === protocol)
        .flatMap(({ port }) => this.#use(family, peer).map((address) => `${address} . ${port}`)),
    );
    this.sets.set(name, { type: `${addressTypes[family]} . inet_service`, elements: new Set(elements) });
    return name;
  }

  #namespacesOf(selector: LabelSelector): readonly string[] {
    const wanted = requirementsOf(selector);
    return [...this.#known.namespaces].flatMap(([name, labels]) =>
      matchesLabels(wanted, labels) ? name : [],
    );
  }

  /** Uses an index, so that each selector need not look at all pods of the cluster. */
  #candidates(namespaces: ReadonlySet<string>, wanted: readonly Requirement[]): readonly Peer[] {
    const { key, values = [] } = wanted.find(({ operator }) => operator === 'in') ?? {};
    if (key === undefined) return [...namespaces].flatMap((name) => this.#byNamespace.get(name) ?? []);
    const index = this.#byLabel.get(key) ?? Map.groupBy(this.#all, ({ labels }) => labels[key]);
    this.#byLabel.set(key, index);
    return values.flatMap((value) => index.get(value) ?? []);
  }

  #use(family: Family, { key, addresses }: Peer): readonly string[] {
    if (key !== undefined) this.usedPods.add(key);
    return addresses
      .map(normalAddress)
      .flatMap((address) => (address?.family === family ? address.text : []));
  }
}

/** A missing or empty selector matches everything. */
export function matches(selector: LabelSelector | undefined, labels: Labels): boolean {
  return matchesLabels(requirementsOf(selector ?? {}), labels);
}
