/**
 * A router on the lab's switch. It assigns addresses by DHCP, and forwards ports of the host's loopback to
 * the machines. By default, it has no connection to any other network. It is a QEMU process that runs only
 * the user-mode network stack (`-machine none`).
 */

import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { assignPorts, type ForwardedPorts, forwardsTo } from '../../addon-forwards.ts';
import { boardOf } from '../machine/board.ts';
import { escapeValue } from '../machine/command-line.ts';
import { startDaemon } from '../machine/programs.ts';

const network = '10.77.0';
const firstHost = 11;
/** `page` is the port of a Service that a test can create. */
const ports = { peer: 7443, api: 6443, page: 30080 } as const;
/** Online machines reach the host's loopback at this address. */
export const hostAddress = `${network}.1`;
/** The machines reach a web server of the host at this address, port 80. */
const webServer = `${network}.2`;
/** DHCP never gives out this address, so the addon `load-balancer` can use it. */
export const floatingAddress = `${network}.200`;
/** The network is large, because a port scan needs a thousand addresses on the machines' link. */
export const networkRange = `${network}.0/16`;
const relay = path.join(import.meta.dirname, 'relay-connection.ts');

/**
 * An address that a machine can get, and the ports of the host's loopback that are forwarded to this address.
 * DHCP decides which machine gets which address.
 */
export interface Forward extends ForwardedPorts<'node'> {
  readonly address: string;
  /** Forwarded to the port on which the machine listens for peers and operators. */
  readonly peerPort: number;
  /** Forwarded to the machine's Kubernetes API. */
  readonly apiPort: number;
  /** Forwarded to the node port 30080. */
  readonly pagePort: number;
  /** One for each entry of the option `published`. */
  readonly publishedPorts: readonly number[];
}

export interface GatewayOptions {
  /** The machines get a default route and a name server, and reach what the host reaches. */
  readonly isOnline?: boolean;
  /** Further ports to forward, to each machine or to the address `target`. */
  readonly published?: readonly {
    readonly protocol: 'tcp' | 'udp';
    readonly nodePort: number;
    readonly target?: string;
  }[];
  /** The ports on which the machines listen, if they are not the usual ones. */
  readonly apiPort?: number | undefined;
  readonly peerPort?: number | undefined;
}

type HostPorts = Pick<Gateway, 'forwards' | 'floating'>;

export interface Gateway {
  readonly forwards: readonly Forward[];
  /** The ports of the host's loopback that are forwarded to `floatingAddress`. */
  readonly floating: ForwardedPorts<'floating'>;
  readonly close: () => Promise<void>;
}

/**
 * Starts the router. Rejects with `MachineError`.
 * @param socket the path of the Unix socket of a free port on the lab's switch.
 * @param count the number of machines that can be reached from the host.
 * @param webPort a port of the host's loopback that the machines reach at http://10.77.0.2/. Null: none.
 */
export async function openGateway(
  socket: string,
  count: number,
  webPort: number | null,
  options: GatewayOptions,
): Promise<Gateway> {
  const { published = [] } = options;
  const perMachine = Object.keys(ports).length + forwardsTo('node').length + published.length;
  const free = await freePorts(perMachine * count + forwardsTo('floating').length);
  const next = (): number => free.pop() as number;
  const forwards = Array.from({ length: count }, (_, i) => ({
    address: `${network}.${firstHost + i}`,
    peerPort: next(),
    apiPort: next(),
    pagePort: next(),
    ...assignPorts('node', next),
    publishedPorts: published.map(next),
  }));
  const hostPorts = { forwards, floating: assignPorts('floating', next) };
  const { program } = boardOf('x86_64');
  const close = await startDaemon(
    [program, ...gatewayArguments(socket, hostPorts, webPort, options)],
    () => acceptsConnections(forwards[0]?.apiPort ?? 0),
    (errorOutput) => `The lab's router did not start. ${errorOutput}`,
  );
  return { ...hostPorts, close };
}

function gatewayArguments(
  socket: string,
  { forwards, floating }: HostPorts,
  webPort: number | null,
  { isOnline = false, published = [], ...listening }: GatewayOptions,
): readonly string[] {
  const options = forwards.flatMap(
    ({ address, peerPort, apiPort, pagePort, publishedPorts, ...ofAddons }) => [
      `hostfwd=tcp:127.0.0.1:${peerPort}-${address}:${listening.peerPort || ports.peer}`,
      `hostfwd=tcp:127.0.0.1:${apiPort}-${address}:${listening.apiPort || ports.api}`,
      `hostfwd=tcp:127.0.0.1:${pagePort}-${address}:${ports.page}`,
      ...forwardsTo('node').map(
        ({ field, port }) => `hostfwd=tcp:127.0.0.1:${ofAddons[field]}-${address}:${port}`,
      ),
      ...published.map(
        ({ protocol, nodePort, target = address }, i) =>
          `hostfwd=${protocol}:127.0.0.1:${publishedPorts[i]}-${target}:${nodePort}`,
      ),
    ],
  );
  const outside = [
    `user,id=outside,restrict=${isOnline ? 'off' : 'on'},ipv6=off`,
    `net=${networkRange},host=${hostAddress},dhcpstart=${network}.${firstHost}`,
    ...options,
    ...forwardsTo('floating').map(
      ({ field, port }) => `hostfwd=tcp:127.0.0.1:${floating[field]}-${floatingAddress}:${port}`,
    ),
    // The network stack starts this command for each connection.
    ...(webPort === null
      ? []
      : [`guestfwd=tcp:${webServer}:80-cmd:${escapeValue(`${process.execPath} ${relay} ${webPort}`)}`]),
  ];
  const inside = `stream,id=inside,server=off,addr.type=unix,addr.path=${escapeValue(socket)}`;
  return [
    '-machine',
    'none',
    '-nodefaults',
    '-no-user-config',
    '-display',
    'none',
    '-netdev',
    outside.join(','),
    '-netdev',
    inside,
    '-netdev',
    'hubport,id=one,hubid=0,netdev=outside',
    '-netdev',
    'hubport,id=two,hubid=0,netdev=inside',
  ];
}

async function acceptsConnections(port: number): Promise<boolean> {
  const socket = net.connect(port, '127.0.0.1');
  const isOpen = await once(socket, 'connect').then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isOpen;
}

/** Returns ports that no program uses at the moment. Another program may take one before the caller does. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => net.createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const found = servers.map((server) => (server.address() as net.AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return found;
}
