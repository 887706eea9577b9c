/** Reads the values of `--publish`, which have the same form as Docker's. */
import { isIP } from 'node:net';
import { BuildError } from '../build-error.ts';

export interface PublishedPort {
  readonly protocol: 'tcp' | 'udp';
  /** The address and port on this machine. Port 0 means any free port. */
  readonly address: string;
  readonly port: number;
  /** A node port or host port of the cluster. */
  readonly nodePort: number;
}

const pattern = /^(?:(?:(?:\[([^\]]+)\]|([^:]+)):)?(\d+):)?(\d+)(?:\/(tcp|udp))?$/;

/** @throws BuildError `usage` */
export function parsePublishedPort(text: string): PublishedPort {
  const [, ipv6, host = '127.0.0.1', own, target, protocol] = pattern.exec(text.toLowerCase()) ?? [];
  const address = ipv6 ?? (host === 'localhost' ? '127.0.0.1' : host);
  const [port, nodePort] = [Number(own ?? target), Number(target)];
  if (isIP(address) !== 0 && port <= 65_535 && nodePort >= 1 && nodePort <= 65_535)
    return { protocol: protocol === 'udp' ? 'udp' : 'tcp', address, port, nodePort };
  throw new BuildError(
    'usage',
    `--publish ${JSON.stringify(text)}: write [[ADDRESS:]PORT:]NODE-PORT[/udp] with ports up to 65535, such as 8080:30080.`,
  );
}

export function formatListener({ address, port, protocol }: PublishedPort): string {
  return `${address.includes(':') ? `[${address}]` : address}:${port}${protocol === 'udp' ? '/udp' : ''}`;
}
