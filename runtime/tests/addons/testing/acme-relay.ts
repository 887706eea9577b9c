/** Stands before Pebble, lists the requests that it has accepted, and lets a test change its answers. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { Test } from 'tap';
import { listen } from '../../../components/ingress/testing/http.ts';
import { type PebbleOptions, startPebble } from './pebble.ts';

export interface Exchange {
  readonly path: string;
  readonly payload: string;
  /** 0 breaks the connection. */
  status: number;
  headers: IncomingHttpHeaders;
  body: string;
}

export async function startRelay(t: Test, target: PebbleOptions['target']) {
  const pebble = await startPebble(t, { address: '127.0.0.1', target, validSeconds: 90 * 86_400 });
  const ca = readFileSync(pebble.caFile, 'utf8');
  const accepted: Exchange[] = [];
  const server = https.createServer(
    { cert: ca, key: readFileSync(pebble.keyFile) },
    async (request, response) => {
      try {
        const { url: path = '', method, headers } = request;
        const sent = await text(request);
        const passed = https.request(new URL(path, pebble.url), { method, headers, ca, agent: false });
        const [answer] = await once(passed.end(sent), 'response');
        const { 'content-length': _, ...kept } = answer.headers;
        const exchange = {
          path,
          payload: sent && Buffer.from(JSON.parse(sent).payload, 'base64url').toString(),
          status: answer.statusCode,
          headers: { ...kept, date: new Date(Date.now() + relay.aheadMinutes * 60_000).toUTCString() },
          body: await text(answer),
        };
        if (exchange.status < 300) accepted.push(exchange);
        if (!exchange.body.includes('badNonce')) relay.change(exchange);
        if (exchange.status === 0) response.destroy();
        else response.writeHead(exchange.status, exchange.headers).end(exchange.body);
      } catch {
        response.destroy();
      }
    },
  );
  t.teardown(() => server.close().closeAllConnections());
  const relay = {
    settings: { acmeServer: `https://127.0.0.1:${(await listen(server)).port}/dir`, acmeCa: ca },
    aheadMinutes: 0,
    change: (_: Exchange): void => {},
    accepted: (part: string) => accepted.filter(({ path }) => path.includes(part)),
  };
  return relay;
}
