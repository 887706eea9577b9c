/** Gives Services their addresses. A Service keeps what it has, and older Services choose first. Pure. */

import { familyOf, type IpFamily, ipFamilies } from '../../base/ip-address.ts';
import { poolCommand } from '../../config/addons/address-pool.ts';
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { composeSharingKey } from '../../kubernetes/network/service-annotations.ts';
import type { AddressOwners } from '../../kubernetes/network/services/address-owners.ts';
import { portKey } from '../../kubernetes/network/services/host-claims.ts';
import { isOfGateway, isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import type { Verdict } from './floating/address-checks.ts';
import { type Assignment, conditionOf, floatingAddressesOf } from './own-services.ts';
import {
  commonPort,
  familiesOf,
  obstacleToSharing,
  portsOf,
  preferredAddress,
  requestedAddress,
  sharingKey,
} from './sharing.ts';

type Own = Typed<Service>;

export interface ObservedServices {
  readonly services: readonly Own[];
  readonly pool: readonly string[];
  /** Names the other user of an address in the cluster, such as "the node a". */
  readonly userOf: (address: string) => string | undefined;
  readonly check: (address: string) => Verdict;
  /** The addresses of the nodes that can serve a Service. */
  readonly nodeAddresses: (service: Own) => readonly string[];
  /** The ports that the machines need at their own addresses, such as `6443/TCP`, and their users. */
  readonly hostPorts: ReadonlyMap<string, string>;
  /** Like `hostPorts`, but a Service that is served already keeps such a port. */
  readonly addonPorts?: ReadonlyMap<string, string>;
  /** The other claims to the nodes' ports. They too count only for a Service that is not served yet. */
  readonly owners?: Pick<AddressOwners, 'rivalsAt'>;
}

/** Null for a Service that waits for the check of an address. */
type Plan = Map<Own, Assignment | null>;
type Users = Map<string, readonly Own[]>;

/** Here, `pool` has only the addresses of the family. */
type ObservedFamily = ObservedServices & { readonly family: IpFamily };

export function planAddresses(observed: ObservedServices): Plan {
  // Routers forward to the address of the ingress, so an internal Gateway must not get it.
  const ageOf = (service: Own) =>
    `${Number(isOfGateway(service))} ${service.metadata.creationTimestamp} ${keyOf(service)}`;
  const all = observed.services.toSorted((one, other) => (ageOf(one) < ageOf(other) ? -1 : 1));
  const pools = Map.groupBy(observed.pool, familyOf);
  const plan = planOnNodes(
    all.filter((service) => floatingFamilies(service, pools).length === 0),
    observed,
  );
  for (const family of ipFamilies) {
    const own = all.filter((service) => floatingFamilies(service, pools).includes(family));
    for (const [service, given] of planFloating(own, { ...observed, family, pool: pools.get(family) ?? [] }))
      plan.set(service, join(plan.get(service), given));
  }
  return plan;
}

/** A Gateway gets one address, because its routes belong to that address. */
function floatingFamilies(service: Own, pools: ReadonlyMap<IpFamily, unknown>): readonly IpFamily[] {
  // A pool with only IPv6 would take a Compose project's IPv4 ports from the nodes.
  if (sharingKey(service) === composeSharingKey && !pools.has('IPv4')) return [];
  const all = familiesOf(service).filter((family) => pools.has(family));
  if (!isOfGateway(service) || all.length === 0) return all;
  const requested = familiesOf(service).find((family) => requestedAddress(service, family) !== undefined);
  const held = floatingAddressesOf(service).map(familyOf);
  return requested ? [requested] : firstThose(all, (family) => held.includes(family)).slice(0, 1);
}

/** A Service keeps the address of one family if the other one is refused. */
function join(first: Assignment | null | undefined, second: Assignment | null): Assignment | null {
  if (first === undefined) return second;
  if (first === null || second === null) return null;
  const addresses = [...first.addresses, ...second.addresses];
  return { ...second, ...first, addresses, ...(addresses.length > 0 && { reason: 'Floating' }) };
}

/** Returns the subjects of the Services that have the port or the address which this one was refused. */
export function rivalsOf(service: Own, plan: ReadonlyMap<Own, Assignment | null>): readonly string[] {
  const refused = plan.get(service)?.reason;
  const isRival = (other: Own, { reason, addresses }: Assignment): boolean => {
    const hasPort = () => commonPort(other, service) !== undefined;
    if (refused === 'PortInUse') return reason === 'NodeAddresses' && hasPort();
    if (reason !== 'Floating' || !obstacleToSharing(service, other)) return false;
    if (refused === 'RangeExhausted') return hasPort();
    return (
      refused === 'AddressUnavailable' &&
      addresses.some((one) => one === requestedAddress(service, familyOf(one)))
    );
  };
  return [...plan].flatMap(([other, given]) =>
    given && isRival(other, given) ? `Service ${keyOf(other)}` : [],
  );
}

function planFloating(services: readonly Own[], observed: ObservedFamily): Plan {
  const { family } = observed;
  const plan: Plan = new Map();
  const users: Users = new Map();
  const give = (service: Own, address: string, verdict: Verdict): void => {
    users.set(address, [...(users.get(address) ?? []), service]);
    const warning = 'problem' in verdict ? { problem: verdict.problem } : {};
    plan.set(
      service,
      verdict.kind === 'checking' ? null : { addresses: [address], reason: 'Floating', ...warning },
    );
  };
  const since = (service: Own) => conditionOf(service)?.lastTransitionTime ?? '';
  for (const service of services.toSorted((one, other) => since(one).localeCompare(since(other)))) {
    const address = floatingAddressesOf(service).find((one) => familyOf(one) === family);
    if (address === undefined || address !== (requestedAddress(service, family) ?? address)) continue;
    if (obstacle(service, address, users, observed) === null) give(service, address, { kind: 'free' });
  }
  const inUse = new Set(users.keys());
  const check = (address: string): Verdict =>
    inUse.has(address) ? { kind: 'free' } : observed.check(address);
  const choosers = firstThose(services, (one) => preferredAddress(one, family) !== undefined);
  for (const service of firstThose(choosers, (one) => requestedAddress(one, family) !== undefined)) {
    if (plan.has(service)) continue;
    const found = findAddress(service, users, { ...observed, check });
    if (typeof found === 'string') give(service, found, check(found));
    else plan.set(service, found);
  }
  return plan;
}

/** Returns an address, or the refusal. */
function findAddress(service: Own, users: Users, observed: ObservedFamily): string | Assignment {
  const { pool, check, family } = observed;
  const requested = requestedAddress(service, family);
  let [elsewhere, unusable] = ['', ''];
  const preferred = preferredAddress(service, family);
  const sharedFirst = firstThose(pool, (one) => users.has(one));
  for (const address of requested === undefined
    ? firstThose(sharedFirst, (one) => one === preferred)
    : [requested]) {
    const problem = obstacle(service, address, users, observed);
    if (problem !== null && requested !== undefined) return refusal('AddressUnavailable', problem);
    if (problem !== null) continue;
    const verdict = check(address);
    if (verdict.kind === 'unusable') unusable ||= verdict.problem;
    else if (verdict.kind === 'elsewhere') elsewhere ||= address;
    else return address;
  }
  // Other nodes may have a network that this one lacks.
  if (elsewhere) return elsewhere;
  if (requested !== undefined) return refusal('AddressUnavailable', unusable);
  return refusal(
    'RangeExhausted',
    `No address is free: add more with "${poolCommand(family)}". ${unusable}`.trim(),
  );
}

function obstacle(
  service: Own,
  address: string,
  users: Users,
  { pool, userOf }: ObservedServices,
): string | null {
  if (!familiesOf(service).includes(familyOf(address)))
    return `The requested address is not one of the Service’s family: request another one, or set ipFamilyPolicy to RequireDualStack.`;
  if (!pool.includes(address)) return notInPool(address);
  const user = userOf(address);
  if (user !== undefined) return `${address} belongs to ${user}: request another address.`;
  for (const other of users.get(address) ?? []) {
    const remedy = obstacleToSharing(
      service,
      other,
      [service, other].every((one) => floatingAddressesOf(one).includes(address)),
    );
    if (remedy)
      return `${address} belongs to the Service ${keyOf(other)}: request another address, or ${remedy}.`;
  }
  return null;
}

function planOnNodes(
  services: readonly Own[],
  { hostPorts, addonPorts, owners, nodeAddresses }: ObservedServices,
): Plan {
  const users = new Map(hostPorts);
  const assign = (service: Own): Assignment => {
    const isServed = conditionOf(service)?.reason === 'NodeAddresses';
    const userOf = (one: string) =>
      users.get(one) ?? (isServed ? undefined : (addonPorts?.get(one) ?? rivalAtNodes(service, one, owners)));
    const port = portsOf(service).find(userOf);
    if (port !== undefined && !isServedByHost(service)) {
      const problem = `At the nodes’ addresses, the port ${port} belongs to ${userOf(port)}: choose another port, or run "${poolCommand(familiesOf(service)[0]!)}".`;
      return refusal('PortInUse', problem);
    }
    const requested = familiesOf(service).flatMap((family) => requestedAddress(service, family) ?? []);
    const all = nodeAddresses(service);
    const foreign = requested.find((address) => !all.includes(address));
    if (foreign !== undefined) return refusal('AddressUnavailable', notInPool(foreign));
    if (all.length === 0)
      return refusal(
        'NoNode',
        'No ready node has an address of the Service’s family: see kubectl get nodes -o wide, or set its ipFamilyPolicy to RequireDualStack.',
      );
    for (const one of portsOf(service)) users.set(one, `the Service ${keyOf(service)}`);
    return { addresses: requested.length === 0 ? all : requested, reason: 'NodeAddresses' };
  };
  const served = firstThose(services, (one) => conditionOf(one)?.reason === 'NodeAddresses');
  return new Map(firstThose(served, isServedByHost).map((service) => [service, assign(service)]));
}

/** Within a namespace, charts often lead several ways to one program. The caller knows the addon's own. */
function rivalAtNodes(service: Own, port: string, owners: ObservedServices['owners']): string | undefined {
  const [number, protocol] = port.split('/');
  return owners
    ?.rivalsAt(null, portKey(Number(number), protocol))
    .find(
      ({ namespace, way }) =>
        namespace !== service.metadata.namespace && way !== 'status' && way !== 'ingress',
    )?.title;
}

function notInPool(address: string): string {
  return `The requested address ${JSON.stringify(address.slice(0, 50))} is not one of the addon’s: request another one, or add it with "${poolCommand(familyOf(address))}".`;
}

function refusal(reason: string, problem: string): Assignment {
  return { addresses: [], reason, problem };
}

function firstThose<Item>(items: readonly Item[], isFirst: (item: Item) => boolean): readonly Item[] {
  return [...items.filter(isFirst), ...items.filter((item) => !isFirst(item))];
}
