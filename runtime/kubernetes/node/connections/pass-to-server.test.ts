import { once } from 'node:events';
import net from 'node:net';
import t, { type Test } from 'tap';
import { ApiError } from '../../api/status.ts';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { passToServer } from './pass-to-server.ts';

/** Starts a request, and returns the server's side of it when the first bytes have arrived. */
async function begin(t: Test, scheme: 'http' | 'https', more: Partial<HttpRequest>) {
  const server = net.createServer().listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as net.AddressInfo;
  const request = {
    method: 'GET',
    path: '/',
    query: new URLSearchParams(),
    headers: {},
    rawHeaders: [],
    certificates: () => [],
    readBody: async () => new Uint8Array(),
    signal: new AbortController().signal,
    ...more,
  };
  const answer = passToServer(
    request,
    { prefix: '/p', rest: '/' },
    { scheme, host: '127.0.0.1', port, name: 'pod' },
  );
  const [socket] = (await once(server, 'connection')) as [net.Socket];
  await once(socket, 'data');
  return { answer, socket, closed: once(socket, 'close') };
}

t.test('passToServer ends a silent handshake when the client leaves', async (t) => {
  const client = new AbortController();
  const { answer, closed } = await begin(t, 'https', { signal: client.signal });
  client.abort();
  await t.rejects(answer, /aborted/);
  await closed;
});

t.test('passToServer asks for the memory of a decoder', async (t) => {
  const hold = (bytes: number): void => {
    if (bytes > 16e6) throw new ApiError('TooManyRequests', 'too much');
  };
  const { answer, socket, closed } = await begin(t, 'http', { hold });
  socket.write('HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Encoding: br\r\n\r\n');
  await t.rejects(answer, { message: /^too much/ });
  await closed;
});
