/**
 * Opens the ports of `trivet boot --publish`. The relay of `trivet up` stands before the router, because QEMU
 * listens only on IPv4, and offline machines have no route to a visitor from another computer.
 */
import { spawn } from 'node:child_process';
import path from 'node:path';
import type { Gateway } from '../qemu/lab/gateway.ts';
import { forwardPorts } from '../up/forwarded-ports.ts';
import type { PublishedPort } from '../up/published-ports.ts';

export interface OpenPorts extends AsyncDisposable {
  /** The published ports, with the numbers that they got. */
  readonly ports: readonly PublishedPort[];
}

/** @throws BuildError if a port cannot be opened */
export async function publishPorts(
  published: readonly PublishedPort[],
  gateway: Gateway,
  directory: string,
): Promise<OpenPorts> {
  if (published.length === 0) return { ports: [], [Symbol.asyncDispose]: async () => {} };
  const { relay, ports } = await forwardPorts(
    { spawnInNetwork: (program, words, stdio) => spawn(program, words, { stdio, detached: true }) },
    published.map((one, i) => ({ ...one, hosts: ['127.0.0.1'], nodePort: gateway.publishedPorts[i]! })),
    path.join(directory, 'ports.log'),
  );
  return {
    ports: published.map((one, i) => ({ ...one, port: ports[i]! })),
    [Symbol.asyncDispose]: () => relay.stop(),
  };
}
