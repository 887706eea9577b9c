import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { type Clock, realClock } from '../../../base/clock.ts';
import type { Address } from '../../../base/http/dial.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { publishAnswers } from './self-check.ts';

const clock: Clock = { ...realClock, after: (_milliseconds, run) => realClock.after(0, run) };
const client = { patch: async () => ({}) } as unknown as ApiClient;

async function serve(t: Test, body: string): Promise<Address> {
  const server = http.createServer((_request, response) => response.end(body));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

/** Each body is the lasting answer of one node. */
async function publishTo(t: Test, bodies: readonly string[]): Promise<void> {
  const listIngresses = () => Promise.all(bodies.map((body) => serve(t, body)));
  const { signal } = new AbortController();
  await publishAnswers({ client, clock, signal, listIngresses }, 'shop.test', { token: 'right' });
}

t.test('publishAnswers goes on without one node that keeps giving another answer', async (t) => {
  await t.resolves(publishTo(t, ['right', 'wrong', 'right']));
  await t.resolves(publishTo(t, ['right', 'wrong']));
});

t.test('publishAnswers postpones the order if most nodes give another answer', async (t) => {
  await t.rejects(publishTo(t, ['right', 'wrong', 'wrong']), { code: 'notServed' });
  await t.rejects(publishTo(t, ['wrong']), { code: 'notServed' });
});
