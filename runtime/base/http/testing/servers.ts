/** Servers on the loopback interface, which end with the test. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { Test } from 'tap';

/** Returns the port. */
export async function listen(t: Test, server: Server): Promise<number> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}

export async function serve(t: Test, handler: http.RequestListener): Promise<URL> {
  return new URL(`http://127.0.0.1:${await listen(t, http.createServer(handler))}/`);
}
