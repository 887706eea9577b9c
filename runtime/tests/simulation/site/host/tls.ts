/**
 * TLS without encryption. The handshake agrees on a protocol, compares pre-shared keys, and passes the real
 * certificates on, which the agents then validate.
 */
import { X509Certificate } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { splitBundle } from '../../../../peers/trust.ts';
import type { Socket } from '../world/socket.ts';
import { systemError } from '../world/system-error.ts';
import { connect, type Place, withPort } from './sockets.ts';
import { threadState } from './thread-state.ts';

interface Context {
  readonly cert?: string | undefined;
}

export interface ClientOptions extends Place, Context {
  readonly secureContext?: Context;
  readonly servername?: string;
  readonly ciphers?: string;
  readonly ALPNProtocols?: readonly string[];
  readonly pskCallback?: () => { readonly psk: Buffer; readonly identity: string };
}

export interface ServerOptions extends Context {
  readonly ALPNCallback?: (offer: { readonly protocols: readonly string[] }) => string | undefined;
  readonly pskCallback?: (socket: Socket, identity: string) => Buffer | null;
}

const parsedChains = threadState(() => new Map<string, X509Certificate | undefined>());

export const createSecureContext = (context: Context): Context => context;

export function connectTls(options: ClientOptions): Socket {
  const socket = connect(options);
  socket.send((peer) => peer.emit('hello', { ...options, ...options.secureContext }));
  return socket;
}

export const createTlsServer = (options: ServerOptions) => withTls(new EventEmitter(), options);

export function withTls<Server extends EventEmitter>(server: Server, options: ServerOptions) {
  let { cert } = options;
  const shakeHands = (socket: Socket, hello: ClientOptions): void => {
    const alpnProtocol = options.ALPNCallback?.({ protocols: hello.ALPNProtocols ?? [] }) ?? false;
    const alert = findAlert(socket, hello, { ...options, cert });
    if (alert !== null) {
      const error = systemError(`ERR_SSL_${alert}`, 'the handshake');
      socket.send((client) => client.destroy(error));
      return void server.emit('tlsClientError', error, socket);
    }
    const secure = (side: Socket, peerChain = ''): Socket =>
      Object.assign(side, {
        alpnProtocol,
        servername: hello.servername ?? false,
        getProtocol: () => (hello.pskCallback ? 'TLSv1.2' : 'TLSv1.3'),
        getCipher: () => ({ name: hello.ciphers }),
        getPeerX509Certificate: () => parseChain(peerChain),
      });
    socket.send((client) => secure(client, cert).emit('secureConnect'));
    server.emit('secureConnection', secure(socket, hello.cert));
  };
  server.on('connection', (socket: Socket) =>
    socket.on('error', () => {}).once('hello', (hello) => shakeHands(socket, hello)),
  );
  const setSecureContext = (next: Context): void => {
    cert = next.cert;
  };
  return Object.assign(withPort(server), { setSecureContext });
}

function findAlert(socket: Socket, client: ClientOptions, server: ServerOptions): string | null {
  const offered = client.pskCallback?.();
  if (offered === undefined) return server.cert === undefined ? 'HANDSHAKE_FAILURE' : null;
  const key = server.pskCallback?.(socket, offered.identity);
  if (!key) return 'UNKNOWN_PSK_IDENTITY';
  return key.equals(offered.psk) ? null : 'BAD_RECORD_MAC';
}

function parseChain(chain: string): X509Certificate | undefined {
  const known = parsedChains();
  if (!known.has(chain)) {
    const [first, value] = splitBundle(chain).map((pem) => new X509Certificate(pem));
    known.set(chain, first && Object.defineProperty(first, 'issuerCertificate', { value }));
  }
  return known.get(chain);
}
