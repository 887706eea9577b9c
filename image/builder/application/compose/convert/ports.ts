/** Makes a service's ports reachable from the site's network. Pure. */
import { isLoopback as isLoopbackAddress } from '../../../../../runtime/base/ip-address.ts';
import { unreadyAnnotation } from '../../../../../runtime/kubernetes/network/service-annotations.ts';
import type { ComposePort, KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';
import { nameLabel, objectName } from './names.ts';
import { hasHealthcheck, type Member, type PodGroup } from './pod-groups.ts';

export type PublishedPort = ComposePort & { readonly number: number; readonly at: KeyPath };

/** SSH of an installed machine, the API, the peer port, and the node's metrics. */
const machinePorts = [22, 6443, 7443, 10_250];
const ingressPorts = [80, 443];
/** Each port is an item of a Service, and the API limits the size of objects. */
const maxPublishedPorts = 4_000;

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
  const reserved = [...machinePorts, ...(hasIngress ? ingressPorts : [])];
  if (protocol === 'tcp' && conversion.site.publishing !== 'floating' && reserved.includes(number))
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
  if (ports.length > maxPublishedPorts)
    conversion.refuse(
      [...member.at, 'ports'],
      `a service can publish ${maxPublishedPorts} ports. Shorten the range, or replace "ports" by "network_mode: host".`,
    );
  // Only the user's own check may keep visitors away.
  const isChecked = group.members.some(hasHealthcheck);
  const annotations = {
    'trivet/shared-address': 'compose',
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
        allocateLoadBalancerNodePorts: false,
        externalIPs: publishing === 'machines' && clusterAddress !== undefined ? [clusterAddress] : undefined,
        selector: { [nameLabel]: group.name },
        ports: ports.map(({ number, target, protocol }) => servicePort(number, protocol, target)),
      },
    },
  );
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
