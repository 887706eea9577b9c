/** Gives Services their addresses. A Service keeps what it has, and older Services choose first. Pure. */
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { isOfGateway, isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import type { Verdict } from './floating/address-checks.ts';
import { type Assignment, conditionOf, floatingAddressOf } from './own-services.ts';
import { obstacleToSharing, portsOf, preferredAddress, requestedAddress } from './sharing.ts';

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
}

/** Null for a Service that waits for the check of an address. */
type Plan = Map<Own, Assignment | null>;
type Users = Map<string, readonly Own[]>;

const setRange = 'trivet enable load-balancer --set addresses=FIRST-LAST';

export function planAddresses(observed: ObservedServices): Plan {
  // Routers forward to the address of the ingress, so an internal Gateway must not get it.
  const ageOf = (service: Own) =>
    `${Number(isOfGateway(service))} ${service.metadata.creationTimestamp} ${keyOf(service)}`;
  const all = observed.services.toSorted((one, other) => (ageOf(one) < ageOf(other) ? -1 : 1));
  const floats = ({ spec }: Own) => observed.pool.length > 0 && spec?.ipFamilies?.includes('IPv4') !== false;
  const others = all.filter((service) => !floats(service));
  return new Map([...planFloating(all.filter(floats), observed), ...planOnNodes(others, observed)]);
}

/** Returns the subjects of the Services that have the port or the address which this one was refused. */
export function rivalsOf(service: Own, plan: ReadonlyMap<Own, Assignment | null>): readonly string[] {
  const refused = plan.get(service)?.reason;
  const isRival = (other: Own, { reason, addresses }: Assignment): boolean => {
    const hasPort = portsOf(other).some((port) => portsOf(service).includes(port));
    if (refused === 'PortInUse') return reason === 'NodeAddresses' && hasPort;
    if (reason !== 'Floating' || !obstacleToSharing(service, other)) return false;
    if (refused === 'RangeExhausted') return hasPort;
    return refused === 'AddressUnavailable' && addresses[0] === requestedAddress(service);
  };
  return [...plan].flatMap(([other, given]) =>
    given && isRival(other, given) ? `Service ${keyOf(other)}` : [],
  );
}

function planFloating(services: readonly Own[], observed: ObservedServices): Plan {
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
  for (const service of services) {
    const address = floatingAddressOf(service);
    if (address === undefined || address !== (requestedAddress(service) ?? address)) continue;
    if (obstacle(service, address, users, observed) === null) give(service, address, { kind: 'free' });
  }
  const inUse = new Set(users.keys());
  const check = (address: string): Verdict =>
    inUse.has(address) ? { kind: 'free' } : observed.check(address);
  const choosers = firstThose(services, (one) => preferredAddress(one) !== undefined);
  for (const service of firstThose(choosers, (one) => requestedAddress(one) !== undefined)) {
    if (plan.has(service)) continue;
    const found = findAddress(service, users, { ...observed, check });
    if (typeof found === 'string') give(service, found, check(found));
    else plan.set(service, found);
  }
  return plan;
}

/** Returns an address, or the refusal. */
function findAddress(service: Own, users: Users, observed: ObservedServices): string | Assignment {
  const { pool, check } = observed;
  const requested = requestedAddress(service);
  let [elsewhere, unusable] = ['', ''];
  const preferred = preferredAddress(service);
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
  return refusal('RangeExhausted', `No address is free: add more with "${setRange}". ${unusable}`.trim());
}

function obstacle(
  service: Own,
  address: string,
  users: Users,
  { pool, userOf }: ObservedServices,
): string | null {
  if (!pool.includes(address)) return notInPool(address);
  const user = userOf(address);
  if (user !== undefined) return `${address} belongs to ${user}: request another address.`;
  for (const other of users.get(address) ?? []) {
    const remedy = obstacleToSharing(service, other);
    if (remedy)
      return `${address} belongs to the Service ${keyOf(other)}: request another address, or ${remedy}.`;
  }
  return null;
}

function planOnNodes(
  services: readonly Own[],
  { hostPorts, addonPorts, nodeAddresses }: ObservedServices,
): Plan {
  const users = new Map(hostPorts);
  const assign = (service: Own): Assignment => {
    const isServed = conditionOf(service)?.reason === 'NodeAddresses';
    const userOf = (one: string) => users.get(one) ?? (isServed ? undefined : addonPorts?.get(one));
    const port = portsOf(service).find(userOf);
    if (port !== undefined && !isServedByHost(service)) {
      const problem = `At the nodes’ addresses, the port ${port} belongs to ${userOf(port)}: choose another port, or run "${setRange}".`;
      return refusal('PortInUse', problem);
    }
    const requested = requestedAddress(service);
    const all = nodeAddresses(service);
    if (requested !== undefined && !all.includes(requested))
      return refusal('AddressUnavailable', notInPool(requested));
    if (all.length === 0)
      return refusal(
        'NoNode',
        'No ready node has an address of the Service’s family: see kubectl get nodes -o wide.',
      );
    for (const one of portsOf(service)) users.set(one, `the Service ${keyOf(service)}`);
    return { addresses: requested === undefined ? all : [requested], reason: 'NodeAddresses' };
  };
  const served = firstThose(services, (one) => conditionOf(one)?.reason === 'NodeAddresses');
  return new Map(firstThose(served, isServedByHost).map((service) => [service, assign(service)]));
}

function notInPool(address: string): string {
  return `The requested address ${JSON.stringify(address.slice(0, 50))} is not one of the addon’s: request another one, or add it with "${setRange}".`;
}

function refusal(reason: string, problem: string): Assignment {
  return { addresses: [], reason, problem };
}

function firstThose<Item>(items: readonly Item[], isFirst: (item: Item) => boolean): readonly Item[] {
  return [...items.filter(isFirst), ...items.filter((item) => !isFirst(item))];
}
