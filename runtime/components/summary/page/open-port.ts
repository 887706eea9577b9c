/**
 * Serves the status page over plain HTTP, because a phone at the site trusts no CA of the site. Anybody may
 * connect, so each connection gets one small request, little time, and a share of a small budget.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { MonotonicClock } from '../../../base/clock.ts';
import { createHttpServer } from '../../../base/host/http.ts';
import { PeerBudget } from '../../../kubernetes/apiserver/http/peer-budget.ts';
import { pageHeaders } from './render-page.ts';

export interface PortOptions {
  readonly address: string;
  readonly port: number;
  readonly clock: MonotonicClock;
  /** Resolves with null if there is no page. */
  readonly readPage: () => Promise<string | null>;
}

/** Above this number, the address that has the most connections loses its oldest one. */
export const maxConnections = 64;
/** The new connections in one second. Further ones are closed unread. */
export const maxPerSecond = { ofAddress: 20, ofAll: 200 };
const connectionMilliseconds = 10_000;
const maxHeaderSize = 16 * 1024;

/** Resolves with a function that closes the port and its connections. Rejects if it cannot be opened. */
export async function openPort({ address, port, clock, readPage }: PortOptions): Promise<() => void> {
  const server = createHttpServer({ maxHeaderSize });
  const [budget, admit, asked] = [new PeerBudget(maxConnections), admitter(clock), new WeakSet<Socket>()];
  server.on('connection', (socket: Socket) => {
    if (!admit(socket.remoteAddress ?? '')) return void socket.destroy();
    socket.once(
      'close',
      clock.after(connectionMilliseconds, () => socket.destroy()),
    );
    budget.open(socket).charge(1);
  });
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    if (asked.has(request.socket)) return void request.socket.destroy();
    asked.add(request.socket);
    void answer(request, readPage).then(([code, text]) => {
      const type = `text/${code === 200 ? 'html' : 'plain'}; charset=utf-8`;
      const own = { 'content-type': type, 'content-length': Buffer.byteLength(text), connection: 'close' };
      response.writeHead(code, { ...pageHeaders, ...own, allow: 'GET, HEAD' }).end(text);
    });
  });
  await new Promise<void>((resolve, reject) => server.on('error', reject).listen(port, address, resolve));
  return () => server.close().closeAllConnections();
}

async function answer({ method, url = '' }: IncomingMessage, readPage: PortOptions['readPage']) {
  if (method !== 'GET' && method !== 'HEAD') return [405, 'This page can only be read.\n'] as const;
  if (url.split('?')[0] !== '/') return [404, 'There is no such page.\n'] as const;
  const page = await readPage();
  return page === null ? ([503, 'The machine is busy. Try again.\n'] as const) : ([200, page] as const);
}

/** Refused connections do not count, so that one address cannot use up the share of the others. */
function admitter(clock: MonotonicClock): (address: string) => boolean {
  let [second, total] = [0, 0];
  const counts = new Map<string, number>();
  return (address) => {
    const now = Math.floor(clock.now() / 1000);
    if (now !== second) {
      [second, total] = [now, 0];
      counts.clear();
    }
    const own = counts.get(address) ?? 0;
    if (own >= maxPerSecond.ofAddress || total >= maxPerSecond.ofAll) return false;
    counts.set(address, own + 1);
    total += 1;
    return true;
  };
}
