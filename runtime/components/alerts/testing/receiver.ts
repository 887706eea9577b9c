/** A web server on loopback that records the messages that it gets. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Test } from 'tap';

export async function openReceiver(t: Test) {
  const requests: { url: string; authorization: string; body: unknown }[] = [];
  const answer = { code: 200 };
  const server = createServer(async (request, response) => {
    const body = await json(request).catch(() => null);
    requests.push({ url: request.url ?? '', authorization: request.headers.authorization ?? '', body });
    response.writeHead(answer.code).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests, answer };
}
