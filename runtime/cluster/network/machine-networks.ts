/** Finds the IPv4 networks that this machine can reach, except those that the cluster has created. */
import type { NetworkInterfaceInfo } from 'node:os';
import {
  addressText,
  isClusterLink,
  machineInterfaces,
  readAddressRange,
  tunnelNames,
} from '../../base/cluster-network.ts';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { os } from '../../base/host/system.ts';

const routesFile = '/proc/net/route';
const loopback = 'lo';
/** In the list of routes, the kernel shows this interface for routes that refuse packets. */
const nowhere = '*';

/**
 * Returns ranges such as `192.168.1.0/24`, sorted: those of the machine's links, and those behind routers.
 */
export function machineNetworks(): readonly string[] {
  return networksOf(os.networkInterfaces(), readOrEmpty(routesFile));
}

/** @param routes the text of /proc/net/route */
export function networksOf(
  interfaces: NodeJS.Dict<readonly NetworkInterfaceInfo[]>,
  routes: string,
): readonly string[] {
  const linked = Object.values(machineInterfaces(interfaces)).flatMap((infos) =>
    infos.flatMap(({ internal, cidr }) => (internal || cidr === null ? [] : [cidr])),
  );
  // A `wg0` without an address is the cluster's tunnel.
  const ignored = [loopback, nowhere, '', ...(tunnelNames.legacy in interfaces ? [] : [tunnelNames.legacy])];
  const ranges = [
    ...linked,
    ...routes
      .split('\n')
      .slice(1)
      .flatMap((line) => routedRange(line, ignored)),
  ];
  return [...new Set(ranges.flatMap((text) => readAddressRange(text)?.text ?? []))].sort();
}

/**
 * Returns the network in a line of /proc/net/route. For the default route, which names no network, the result
 * is empty.
 */
function routedRange(line: string, ignored: readonly string[]): readonly string[] {
  const [name = '', destination = '', , , , , , mask = ''] = line.trim().split(/\s+/);
  if (ignored.includes(name) || isClusterLink(name)) return [];
  const [address, bits] = [destination, mask].map(numberOf) as [number, number];
  const length = bits.toString(2).replaceAll('0', '').length;
  return length === 0 ? [] : [`${addressText(address)}/${length}`];
}

/**
 * Reads an address or a mask in /proc/net/route: a hexadecimal number in the machine's byte order. All our
 * machines are little-endian.
 */
function numberOf(text: string): number {
  return Buffer.from(text.padStart(8, '0'), 'hex').readUInt32LE();
}
