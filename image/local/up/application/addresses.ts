/** Finds the ports at which an application listens, and says how this computer reaches them. Pure. */

import { isInRange } from '../../../../runtime/base/ip-address.ts';
import { standardPorts } from '../../../../runtime/components/ingress/declaration.ts';
import type { Gateway, HttpRoute } from '../../../../runtime/components/ingress-api/gateway-api.ts';
import {
  balancedAddressesOf,
  type Page,
  pageOfRoute,
  pagesOf,
} from '../../../../runtime/components/ingress-api/pages.ts';
import {
  hasEnded,
  idOf,
  isWatched,
  ownerOf,
} from '../../../../runtime/components/problems/application-problems.ts';
import type {
  Pod,
  Service,
  ServicePort,
} from '../../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Ingress } from '../../../../runtime/kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { addresses, ipv6Addresses, maxNodes } from '../cluster-plan.ts';
import { formatListener, type PublishedPort } from '../published-ports.ts';

export interface Exposed {
  readonly ingresses: readonly Ingress[];
  readonly gateways: readonly Gateway[];
  readonly httpRoutes: readonly HttpRoute[];
  readonly services: readonly Service[];
  readonly pods: readonly Pod[];
}

type Destination = Pick<PublishedPort, 'protocol' | 'nodePort' | 'target'>;

export interface Entrance {
  /** Such as `Service default/broker, port 1883`. */
  readonly name: string;
  /** Null while the object has no address. */
  readonly destination: Destination | null;
  /** Whether it gets a port of this computer without `--publish`. */
  readonly isAutomatic: boolean;
  readonly page?: Omit<Page, 'service'>;
}

export interface Address {
  readonly name: string;
  /** Such as `127.0.0.1:41000`; null if this computer does not reach it. */
  readonly listener: string | null;
  /** The URL or command that reaches it, or else what to do. */
  readonly text: string;
  /** Whether the object still waits for its address in the cluster. */
  readonly isPending: boolean;
}

const networks = [addresses, ipv6Addresses];
const nodeAddresses = networks.flatMap(({ ofNode }) =>
  Array.from({ length: maxNodes }, (_, index) => ofNode(index)),
);

export function findEntrances({
  ingresses,
  gateways,
  httpRoutes,
  services,
  pods,
}: Exposed): readonly Entrance[] {
  const all = [
    ...ingresses.flatMap((ingress) =>
      pagesOf(ingress).map((page) => ofPage(nameOf('Ingress', ingress), page, balancedAddressesOf(ingress))),
    ),
    ...httpRoutes.flatMap((route) => ofRoute(route, gateways)),
    ...services
      .filter((one) => isWatched(one) && !nameOf('', one).includes('kube-system/trivet-'))
      .flatMap(ofService),
    ...pods.filter((pod) => isWatched(pod) && !hasEnded(pod)).flatMap(ofPod),
  ];
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}

/** Returns the open port that leads to a destination. */
export function findPort(
  ports: readonly PublishedPort[],
  { protocol, nodePort, target }: Destination,
): PublishedPort | undefined {
  return ports.find((one) => one.protocol === protocol && one.nodePort === nodePort && one.target === target);
}

export function describeAddress(
  { name, destination, page }: Entrance,
  ports: readonly PublishedPort[],
): Address {
  const unreachable = { name, listener: null, isPending: destination === null };
  if (destination === null) return { ...unreachable, text: 'It has no address yet: see "trivet addons".' };
  const open = findPort(ports, destination);
  if (open === undefined)
    return { ...unreachable, text: `To reach it, add: --publish ${optionFor(destination)}` };
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[open.address] ?? open.address;
  const listener = formatListener({ ...open, address });
  return { name, listener, text: page ? linkTo(page, listener) : listener, isPending: false };
}

/** The name of a host does not lead to this computer, so curl gets the port apart from the URL. */
function linkTo({ scheme, host, path }: NonNullable<Entrance['page']>, listener: string): string {
  if (host === '') return `${scheme}://${listener}${path}`;
  return `curl ${scheme === 'https' ? '-k ' : ''}--connect-to ::${listener} ${scheme}://${host.replace('*', 'any')}${path}`;
}

/** This computer's own programs often have the low ports. */
function optionFor({ protocol, nodePort, target }: Destination): string {
  return `${nodePort < 1024 ? `${8000 + nodePort}:` : ''}${nodePort}${protocol === 'udp' ? '/udp' : ''}${target ? `@${target}` : ''}`;
}

function nameOf(
  kind: string,
  { metadata: { namespace = '', name = '' } = {} }: Pick<Pod, 'metadata'>,
): string {
  return idOf({ kind, namespace, name });
}

/** A recipe for a real site can have floating addresses that the local network does not reach. */
function floatingIn(all: readonly string[]): Pick<Destination, 'target'> {
  const target = all.find(
    (one) => networks.some(({ range }) => isInRange(one, range)) && !nodeAddresses.includes(one),
  );
  return target === undefined ? {} : { target };
}

/** The ingress also listens on every node. */
function ofPage(
  name: string,
  { scheme, host, path }: Omit<Page, 'service'>,
  assigned: readonly string[],
): Entrance {
  const destination = { protocol: 'tcp', nodePort: standardPorts[scheme], ...floatingIn(assigned) } as const;
  return {
    name,
    destination: assigned.length > 0 ? destination : null,
    isAutomatic: true,
    page: { scheme, host, path },
  };
}

function ofRoute(route: HttpRoute, gateways: readonly Gateway[]): readonly Entrance[] {
  const { page, assigned } = pageOfRoute(route, gateways);
  return [ofPage(nameOf('HTTPRoute', route), page, assigned)];
}

function ofService(service: Service): readonly Entrance[] {
  const { type, ports = [] } = service.spec ?? {};
  const isBalanced = type === 'LoadBalancer';
  if (!isBalanced && type !== 'NodePort') return [];
  const assigned = isBalanced ? balancedAddressesOf(service) : [];
  const floating = floatingIn(assigned);
  const isServed = floating.target !== undefined || assigned.some((one) => nodeAddresses.includes(one));
  return ports.filter(isForwardable).map((port) => {
    const protocol = protocolOf(port);
    const atNodePort =
      port.nodePort && (!isBalanced || assigned.length > 0) ? { protocol, nodePort: port.nodePort } : null;
    return {
      name: `${nameOf('Service', service)}, port ${port.port}`,
      destination: isServed ? { protocol, nodePort: port.port, ...floating } : atNodePort,
      isAutomatic: isBalanced,
    };
  });
}

/** The API fills in `hostPort` for a pod on the host network. */
function ofPod(pod: Pod): readonly Entrance[] {
  return (pod.spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports.filter(isForwardable))
    .flatMap((port) =>
      port.hostPort
        ? {
            name: `${idOf(ownerOf(pod))}, host port ${port.hostPort}`,
            destination: { protocol: protocolOf(port), nodePort: port.hostPort },
            isAutomatic: false,
          }
        : [],
    );
}

function isForwardable({ protocol }: Pick<ServicePort, 'protocol'>): boolean {
  return protocol !== 'SCTP';
}

function protocolOf({ protocol }: Pick<ServicePort, 'protocol'>): Destination['protocol'] {
  return protocol === 'UDP' ? 'udp' : 'tcp';
}
