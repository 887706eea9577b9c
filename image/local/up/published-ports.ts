/** Reads the values of `--publish`, which have the same form as Docker's. */

import { isIP } from 'node:net';
import { isInRange } from '../../../runtime/base/ip-address.ts';
import { BuildError } from '../../base/build-error.ts';
import type { ForwardedPorts } from '../addon-forwards.ts';

export interface PublishedPort {
  readonly protocol: 'tcp' | 'udp';
  /** The address and port on this machine. Port 0 means any free port. */
  readonly address: string;
  readonly port: number;
  /** A node port or host port of the cluster. */
  readonly nodePort: number;
  /** An address in the cluster's network, usually a floating one. Default: any node. */
  readonly target?: string;
}

const pattern = /^(?:(?:(?:\[([^\]]+)\]|([^:]+)):)?(\d+):)?(\d+)(?:\/(tcp|udp))?(?:@(.+))?$/;

/** @throws BuildError `usage` */
export function parsePublishedPort(text: string): PublishedPort {
  const [, ipv6, host = '127.0.0.1', own, inner, protocol, target] = pattern.exec(text.toLowerCase()) ?? [];
  const address = ipv6 ?? (host === 'localhost' ? '127.0.0.1' : host);
  const [port, nodePort] = [Number(own ?? inner), Number(inner)];
  if (
    isIP(address) !== 0 &&
    (target === undefined || isIP(target) !== 0) &&
    port <= 65_535 &&
    nodePort >= 1 &&
    nodePort <= 65_535
  )
    return {
      protocol: protocol === 'udp' ? 'udp' : 'tcp',
      address,
      port,
      nodePort,
      ...(target && { target }),
    };
  throw new BuildError(
    'usage',
    `--publish ${JSON.stringify(text)}: write [[ADDRESS:]PORT:]NODE-PORT[/udp][@VIRTUAL-IP] with ports up to 65535, such as 8080:30080.`,
  );
}

export function formatListener({ address, port, protocol }: PublishedPort): string {
  return `${address.includes(':') ? `[${address}]` : address}:${port}${protocol === 'udp' ? '/udp' : ''}`;
}

/** Throws `BuildError` `usage` unless all targets are in `range`, the cluster's network as a CIDR. */
export function validateTargets(
  ports: readonly PublishedPort[],
  { range, floating }: { readonly range: string; readonly floating: string },
): void {
  const wrong = ports.find(({ target }) => target !== undefined && !isInRange(target, range));
  if (wrong !== undefined)
    throw new BuildError(
      'usage',
      `--publish: ${wrong.target} is not in the cluster's network ${range}. Use an address such as ${floating}.`,
    );
}

/** The ports on 127.0.0.1 that lead to the first floating address. */
export interface FloatingPorts extends ForwardedPorts<'floating'> {
  readonly address: string;
}

export function formatFloating({ address, httpPort, httpsPort }: FloatingPorts): string {
  return `Virtual IP: ${address}, for the addon load-balancer, is at http://127.0.0.1:${httpPort} and https://127.0.0.1:${httpsPort}`;
}
