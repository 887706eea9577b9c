/** Connects a client with a server. */
import { type Duplex, PassThrough } from 'node:stream';

/** One stream for each direction. The data passes through these streams. */
export interface Ways {
  readonly toServer: Duplex;
  readonly toClient: Duplex;
}

/**
 * Copies data in both directions until one side closes, and never faster than the receiver reads. If the
 * server closes first, the client still gets all data that the server has sent.
 */
export function joinStreams(
  client: Duplex,
  server: Duplex,
  { toServer, toClient }: Ways = { toServer: new PassThrough(), toClient: new PassThrough() },
): void {
  const stop = (): void => {
    client.destroy();
    server.destroy();
  };
  client.on('error', stop).once('close', stop);
  toServer.on('error', stop);
  server.on('error', () => {});
  server.once('close', () => {
    toClient.end();
    // Discard the data that the client still sends. Otherwise, its connection would stay open.
    toServer.resume();
  });
  client.pipe(toServer).pipe(server);
  server.pipe(toClient).pipe(client);
  // One side may have closed before this function was called.
  if (client.destroyed || server.destroyed) stop();
}
