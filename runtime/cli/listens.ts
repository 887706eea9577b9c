import { once } from 'node:events';
import net from 'node:net';
import type { Endpoint } from '../peers/endpoint.ts';

const reachMilliseconds = 3_000;

/** Whether a port accepts a connection in time. */
export function listens({ host, port }: Endpoint): Promise<boolean> {
  const socket = net.connect({ host, port });
  return once(socket, 'connect', { signal: AbortSignal.timeout(reachMilliseconds) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
