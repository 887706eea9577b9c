/**
 * Decides which Service gets a port of an address that several of them name. Nodes forward only for that
 * owner, and the API refuses new rivals. Pure.
 */
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { normalAddress } from '../addresses.ts';
import { isForwarded, isServedByHost, loadBalancerAddresses, whyTooLarge } from './service-elements.ts';

/** The ways to name an address, the strongest first. Within one of them, the oldest Service wins. */
const sources = ['ingress', 'clusterIPs', 'status', 'externalIPs'] as const;
export type Source = (typeof sources)[number];

export interface Claims {
  readonly addresses: ReadonlyMap<string, Source>;
  /** In the form of `nft`, such as `tcp . 80`. */
  readonly ports: ReadonlySet<string>;
}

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
    ports: new Set(ports.map(({ port, protocol = 'TCP' }) => `${protocol.toLowerCase()} . ${port}`)),
  };
}

/** Returns the addresses that a load balancer has given, whether nodes forward them or not. */
export function statusAddresses({ status }: Service): readonly string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => normalAddress(ip)?.text ?? []);
}

/** Such as `80/TCP of 192.0.2.1`. */
export function describePort(address: string, port: string): string {
  return `${port.toUpperCase().split(' . ').reverse().join('/')} of ${address}`;
}

export class AddressOwners {
  /** For each Service that has lost a port, full sentences about the first one. */
  readonly losses = new Map<string, string>();
  readonly #byKey = new Map<string, Claimant>();
  /** The strongest first. */
  readonly #byAddress = new Map<string, readonly Claimant[]>();
  readonly #isFloating: (address: string) => boolean;

  /** The ingress owns only floating addresses. At a node's own address, an application may take its ports. */
  constructor(isFloating: (address: string) => boolean) {
    this.#isFloating = isFloating;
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

  ownerOf(address: string, port: string): Claimant | undefined {
    return this.at(address).find(
      (one) => one.ports.has(port) && (one.addresses.get(address) !== 'ingress' || this.#isFloating(address)),
    );
  }

  #explainLoss(key: string): string | null {
    const { addresses = [], ports = [] } = this.#byKey.get(key) ?? {};
    for (const [address, source] of addresses)
      for (const port of source === 'ingress' ? [] : ports) {
        const owner = this.ownerOf(address, port)?.key;
        if (owner !== key)
          return `The port ${describePort(address, port)} belongs to the Service ${owner}, and is not forwarded to ${key}. Choose another address or port.`;
      }
    return null;
  }
}
