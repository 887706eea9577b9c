/** A TCP port on loopback that ends, with all its connections, when a signal aborts. */
import { addAbortListener, once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { createServer } from './host/sockets.ts';

/** Further connections are closed at once. */
const maxConnections = 256;

/** Resolves with the number of a free port. */
export async function openLoopbackPort(
  signal: AbortSignal,
  accept: (socket: Socket) => void,
): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    accept(socket.on('error', () => {}).on('close', () => sockets.delete(socket)));
  });
  server.maxConnections = maxConnections;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  addAbortListener(signal, () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return port;
}
