/**
 * Opens a TCP connection to a name with several addresses (RFC 8305). Node abandons an attempt when it starts
 * the next one, so on a slow link it loses the only address that works. Here, all attempts stay alive.
 */
import type { LookupAddress } from 'node:dns';
import { type Socket, SocketAddress } from 'node:net';
import { lookUpAll } from '../host/names.ts';
import { connect } from '../host/sockets.ts';
import { clearTimeout, setTimeout } from '../host/time.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

const headStartMilliseconds = 250;

/** Resolves with the first connection that opens. The signal has no effect after that. */
export async function dial({ host, port }: Address, signal: AbortSignal): Promise<Socket> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  const attempts = new Set<Socket>();
  const errors: NodeJS.ErrnoException[] = [];
  let timer: NodeJS.Timeout | undefined;
  const tryNext = (waiting: string[]): void => {
    clearTimeout(timer);
    const address = waiting.shift();
    if (address === undefined) {
      // A family without a route says nothing about the server.
      const telling = errors.find(({ code }) => code !== 'ENETUNREACH' && code !== 'EADDRNOTAVAIL');
      if (attempts.size === 0) reject(telling ?? errors[0]);
      return;
    }
    const socket = connect({ host: address, port, noDelay: true });
    attempts.add(socket);
    socket.once('connect', () => resolve(socket));
    socket.on('error', (error) => {
      errors.push(error);
      if (attempts.delete(socket)) tryNext(waiting);
    });
    timer = setTimeout(tryNext, headStartMilliseconds, waiting);
  };
  // An invalid port must reject here. In a callback, the exception would end the process.
  new SocketAddress({ port });
  lookUpAll(host, (error, found) => {
    if (error) reject(error);
    else if (!signal.aborted) tryNext(alternateFamilies(found));
  });
  const abort = () => reject(signal.reason);
  signal.addEventListener('abort', abort);
  try {
    const winner = await promise;
    attempts.delete(winner);
    return winner;
  } finally {
    signal.removeEventListener('abort', abort);
    clearTimeout(timer);
    for (const socket of attempts) socket.destroy();
    attempts.clear();
  }
}

/** Begins with the resolver's first choice. */
function alternateFamilies(found: readonly LookupAddress[]): string[] {
  const families = [...Map.groupBy(found, ({ family }) => family).values()];
  return found.flatMap((_, index) => families.flatMap((family) => family[index]?.address ?? []));
}
