/**
 * Plans which UDP connections the kernel must forget. The rules see only the first packet of a connection, so
 * a sender with a fixed port would never follow a change. A frontend is an address and port to which clients
 * send. Pure.
 */
import type { NetworkInterfaceInfo } from 'node:os';
import { isClusterLink } from '../../../base/cluster-network.ts';
import { isLoopback } from '../../../base/ip-address.ts';
import { type Family, normalAddress } from '../addresses.ts';
import type { Elements } from './service-elements.ts';

export interface UdpRoute {
  /** Null for all addresses of the node. */
  readonly address: string | null;
  /** 0 for all ports that have no route of their own. The endpoint's port is then 0 too. */
  readonly port: string;
  /** `ADDRESS PORT`, or `relay MARK` for a node to which the relay leads. */
  readonly endpoint: string;
}

/** The endpoints of each frontend. Both are written as `ADDRESS PORT`. */
export type Frontends = ReadonlyMap<string, ReadonlySet<string>>;

const udpElement = /^(?:node-|(range-))?(endpoints|relayed) (?:(\S+) \. )?udp \. (\d+)/;
const isRelay = (endpoint: string): boolean => endpoint.startsWith('relay ');

export function udpRoutesOf(elements: Elements): readonly UdpRoute[] {
  return [...elements].flatMap(([element, value]) => {
    if (element.startsWith('other-ports '))
      return [{ address: element.split(' ')[1]!, port: '0', endpoint: `${value} 0` }];
    const [, isRange, map, address = null, port] = udpElement.exec(element) ?? [];
    if (port === undefined) return [];
    const endpoint = isRange ? `${value} 0` : value.replace(' . ', ' ');
    return [
      { address, port: isRange ? '0' : port, endpoint: map === 'relayed' ? `relay ${value}` : endpoint },
    ];
  });
}

/** Returns the machine's addresses at which node ports and host ports answer. */
export function nodePortAddresses(
  family: Family,
  interfaces: NodeJS.Dict<readonly NetworkInterfaceInfo[]>,
): readonly string[] {
  return Object.entries(interfaces)
    .flatMap(([link, addresses = []]) => (isClusterLink(link) ? [] : addresses))
    .filter(({ address }) => !isLoopback(address))
    .map(({ address }) => normalAddress(address))
    .flatMap((address) => (address?.family === family ? [address.text] : []));
}

export function frontendsOf(routes: readonly UdpRoute[], nodeAddresses: readonly string[]): Frontends {
  const frontends = new Map<string, Set<string>>();
  for (const { address, port, endpoint } of routes) {
    for (const host of address === null ? nodeAddresses : [address]) {
      const key = `${host} ${port}`;
      frontends.set(key, (frontends.get(key) ?? new Set<string>()).add(endpoint));
    }
  }
  return frontends;
}

/**
 * Returns the input of `forgetStaleConnections` for the frontends that are new or have lost an endpoint. If
 * the relay's nodes have changed, a frontend loses all connections, because their endpoints do not tell their
 * way.
 */
export function planCleanup(before: Frontends, now: Frontends): string {
  const removed = [...before.keys()].filter((frontend) => !now.has(frontend));
  const changed = [...now].flatMap(([frontend, endpoints]) => {
    const earlier = before.get(frontend);
    const relaysOf = (all: Iterable<string> = []) => [...all].filter(isRelay).sort().join();
    if (relaysOf(earlier) !== relaysOf(endpoints)) return [frontend];
    const keepsAll = earlier !== undefined && [...earlier].every((endpoint) => endpoints.has(endpoint));
    return keepsAll ? [] : [...endpoints].flatMap((one) => (isRelay(one) ? [] : `${frontend} ${one}`));
  });
  return [...removed, ...changed].join('\n');
}
