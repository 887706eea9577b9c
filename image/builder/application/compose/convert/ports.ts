/** Makes a service's ports reachable from the site's network. Pure. */
import { isIPv4 } from 'node:net';
import { tunnelPort } from '../../../../../runtime/base/cluster-network.ts';
import { isLoopback as isLoopbackAddress } from '../../../../../runtime/base/ip-address.ts';
import { maxListedPorts } from '../../../../../runtime/base/previous-version.ts';
import { nameLabel, objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import {
  clientAddressAnnotation,
  composeSharingKey,
  maxRangedPorts,
  portRangesAnnotation,
  unreadyAnnotation,
} from '../../../../../runtime/kubernetes/network/service-annotations.ts';
import type { ComposePort, KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';
import { hasHealthcheck, type Member, type PodGroup } from './pod-groups.ts';

export type PublishedPort = ComposePort & { readonly number: number; readonly at: KeyPath };

/** SSH of an installed machine, the API, the peer port, and the node's metrics. */
const machinePorts = [22, 6443, 7443, 10_250];
const ingressPorts = [80, 443];
/** DHCP, multicast DNS and the tunnel. The load balancer refuses them at the machines' addresses. */
const machineUdpPorts = [68, 5353, tunnelPort];

/** Includes ports on loopback. As in Docker, the host's network and internal networks publish nothing. */
export function publishedPorts(
  { at, service }: Member,
  { hasHostNetwork, isInternal }: PodGroup,
): readonly PublishedPort[] {
  const all = (hasHostNetwork || isInternal ? [] : (service.ports ?? [])).map((port, index) => ({
    ...port,
    // Docker takes any free port of a range. Without a number it takes a random one, which nobody could find.
    number: Number.parseInt(port.published ?? '', 10) || port.target,
    at: [...at, 'ports', index],
  }));
  // A port is often published once for each address family.
  return [...new Map(all.map((one) => [`${one.number} ${one.protocol} ${isLoopback(one)}`, one])).values()];
}

/** A port without a number on the host is meant for the developer's own computer, like one on loopback. */
export function isLoopback({ host_ip: address, published }: ComposePort): boolean {
  return !Number.parseInt(published ?? '', 10) || (address !== undefined && isLoopbackAddress(address));
}

/** Returns the host name and port of `x-trivet.https`. The port is undefined if the service has none. */
export function httpsOf({ service, extension: { https = false } }: Member) {
  if (https === false) return null;
  const [, host, port] = /^(?:(?!\d+$)([^:]+))?:?(\d+)?$/.exec(https === true ? '' : String(https)) ?? [];
  const first =
    service.ports?.find(({ protocol }) => protocol === 'tcp')?.target ??
    Number.parseInt(service.expose?.[0] ?? '', 10);
  return { host, port: Number(port ?? first) || undefined };
}

export function addPublishing(conversion: Conversion, groups: readonly PodGroup[]): void {
  const members = groups.flatMap((group) => group.members.map((member) => ({ group, member })));
  const hasIngress = members.some(({ member }) => httpsOf(member) !== null);
  const taken = new Map<string, KeyPath>();
  for (const { group, member } of members) {
    const all = publishedPorts(member, group);
    if (group.isInternal && member.service.ports?.some((port) => !isLoopback(port)))
      conversion.warn(
        [...member.at, 'ports'],
        'nothing is published, as in Docker, because the service has only internal networks. Add another network.',
      );
    for (const port of all) checkPort(conversion, port, taken, hasIngress);
    const open = all.filter((port) => !isLoopback(port));
    if (open.length > 0 && conversion.site.publishing !== 'none')
      addLoadBalancer(conversion, group, member, open);
    else if (open.length > maxListedPorts)
      conversion.refuse(
        [...member.at, 'ports'],
        `without the addon load-balancer, a service can publish ${maxListedPorts} ports. Enable it, or replace "ports" by "network_mode: host".`,
      );
    addIngress(conversion, group, member, taken);
  }
}

function checkPort(
  conversion: Conversion,
  port: PublishedPort,
  taken: Map<string, KeyPath>,
  hasIngress: boolean,
): void {
  const { at, number, protocol, published, host_ip: address = '0.0.0.0' } = port;
  if (!Number.parseInt(published ?? '', 10))
    conversion.warn(
      at,
      `the port has no number on the host, so it stays internal. To publish it, write "${number}:${number}".`,
    );
  if (isLoopback(port)) return;
  if (!['0.0.0.0', '::'].includes(address))
    conversion.warn(
      at,
      `the port is published on all addresses of the site, not only on ${address}. Remove the address.`,
    );
  const { publishing } = conversion.site;
  const isReserved =
    protocol === 'tcp'
      ? publishing !== 'floating' && [...machinePorts, ...(hasIngress ? ingressPorts : [])].includes(number)
      : protocol === 'udp' && publishing === 'machines' && machineUdpPorts.includes(number);
  if (isReserved)
    conversion.refuse(
      at,
      `the machines use port ${number} themselves. Publish another port, or give the addon load-balancer "addresses".`,
    );
  take(conversion, taken, `port ${number}/${protocol}`, at, 'Choose another port.');
}

function take(
  conversion: Conversion,
  taken: Map<string, KeyPath>,
  what: string,
  at: KeyPath,
  advice: string,
): void {
  const earlier = taken.get(what);
  if (earlier !== undefined)
    conversion.refuse(at, `${conversion.loaded.placeOf(earlier)} has ${what} too. ${advice}`);
  taken.set(what, at);
}

function addLoadBalancer(
  conversion: Conversion,
  group: PodGroup,
  member: Member,
  ports: readonly PublishedPort[],
): void {
  const { publishing, clusterAddress } = conversion.site;
  const listed =
    ports.length > maxListedPorts ? joinRanges(ports) : ports.map((port) => ({ ...port, last: port.number }));
  if (listed.length > maxListedPorts || ports.length > maxRangedPorts)
    conversion.refuse(
      [...member.at, 'ports'],
      `a service can publish ${maxListedPorts} ports, or ${maxRangedPorts} in ranges with the same numbers on both sides, as in "10000-20000:10000-20000". Change the range, or replace "ports" by "network_mode: host".`,
    );
  const ranges = listed.flatMap(({ number, last, protocol }) =>
    last > number ? `${number}-${last}/${protocol}` : [],
  );
  // Only the user's own check may keep visitors away.
  const isChecked = group.members.some(hasHealthcheck);
  const annotations = {
    'trivet/shared-address': composeSharingKey,
    [clientAddressAnnotation]: 'true',
    [portRangesAnnotation]: ranges.join(', ') || undefined,
    [unreadyAnnotation]: isChecked ? undefined : 'true',
  };
  conversion.add(
    [...member.at, 'ports'],
    'v1',
    'Service',
    { name: `${objectName(member.key)}-published`, annotations },
    {
      spec: {
        type: 'LoadBalancer',
        ipFamilyPolicy: hasIPv6(conversion, member) ? 'RequireDualStack' : 'SingleStack',
        allocateLoadBalancerNodePorts: false,
        externalIPs: publishing === 'machines' && clusterAddress !== undefined ? [clusterAddress] : undefined,
        selector: { [nameLabel]: group.name },
        ports: listed.map(({ number, target, protocol }) => servicePort(number, protocol, target)),
      },
    },
  );
}

/** Joins neighbouring ports that have the same numbers on the host and in the container. */
export function joinRanges(ports: readonly PublishedPort[]): readonly (PublishedPort & { last: number })[] {
  const ranges: (PublishedPort & { last: number })[] = [];
  for (const port of ports) {
    const range = ranges.at(-1);
    const follows = range?.protocol === port.protocol && range.last + 1 === port.number;
    if (follows && range.number === range.target && port.number === port.target) range.last = port.number;
    else ranges.push({ ...port, last: port.number });
  }
  return ranges;
}

/** As in Docker, a port with an IPv4 address has no IPv6. But all ports of a Service share its families. */
function hasIPv6(conversion: Conversion, { at, service: { ports = [] } }: Member): boolean {
  const keyOf = ({ published, protocol }: ComposePort) => `${published}/${protocol}`;
  const withIPv6 = new Set(
    ports.filter((port) => !isLoopback(port) && !isIPv4(port.host_ip ?? '')).map(keyOf),
  );
  const widened = ports.find((port) => !isLoopback(port) && !withIPv6.has(keyOf(port)));
  if (widened !== undefined && withIPv6.size > 0)
    conversion.warn(
      [...at, 'ports'],
      `port ${widened.published} answers over IPv6 too, like the service's other ports. To close IPv6, begin each port with "0.0.0.0:".`,
    );
  const pool =
    conversion.site.publishing === 'floating' ? ', and the addon load-balancer has "ipv6Addresses"' : '';
  if (ports.some(({ host_ip: address }) => address === '::'))
    conversion.warn(
      [...at, 'ports'],
      `IPv6 works only if the program listens on "::"${pool}. Check that, and remove "[::]:".`,
    );
  return withIPv6.size > 0;
}

export function servicePort(port: number, protocol: string, targetPort?: number): object {
  return { name: `${protocol}-${port}`, protocol: protocol.toUpperCase(), port, targetPort };
}

function addIngress(
  conversion: Conversion,
  group: PodGroup,
  member: Member,
  taken: Map<string, KeyPath>,
): void {
  const https = httpsOf(member);
  if (https === null) return;
  const { host, port } = https;
  const at = [...member.at, 'x-trivet', 'https'];
  if (port === undefined)
    conversion.refuse(at, 'the service has no ports. Name the one that speaks HTTP, as in "https: 8080".');
  take(
    conversion,
    taken,
    `HTTPS ${host ? `for ${host}` : 'without a host name'}`,
    at,
    'Give each service its own name, as in "https: shop.local".',
  );
  // The service's own Service also has pods that are not ready.
  const name = `${objectName(member.key)}-https`;
  const ports = [servicePort(port ?? 80, 'tcp')];
  conversion.add(at, 'v1', 'Service', { name }, { spec: { selector: { [nameLabel]: group.name }, ports } });
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: port } } } }];
  const spec = {
    ingressClassName: 'trivet',
    tls: [{ hosts: host && [host] }],
    rules: [{ host, http: { paths } }],
  };
  conversion.add(at, 'networking.k8s.io/v1', 'Ingress', { name: objectName(member.key) }, { spec });
}
