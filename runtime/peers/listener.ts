/**
 * The peer port. Each connection is authenticated before its first message is read: a member by its
 * certificate, an operator by a key, and a machine that wants to enrol by a pre-shared key (TLS-PSK). All
 * other connections are closed.
 */

import type net from 'node:net';
import type tls from 'node:tls';
import { createTlsServer } from '../base/host/tls.ts';
import { orNull } from '../base/or-null.ts';
import { alpn, operatorProtocols } from './alpn.ts';
import { formatEndpoint } from './endpoint.ts';
import { FailureLimiter } from './failure-limiter.ts';
import { explainAccepted } from './handshake-words.ts';
import { refuseOperator } from './operators.ts';
import { enrolmentCipher } from './secret.ts';
import { type Credentials, type ProvedPeer, validateCertificate } from './trust.ts';

export type RefusalKind = 'wrongSecret' | 'unknownKey' | 'untrusted' | 'garbage';

export interface PeerPortHandlers {
  readonly onRaft: (socket: tls.TLSSocket, peer: ProvedPeer) => void;
  readonly onRpc: (socket: tls.TLSSocket, peer: ProvedPeer) => void;
  /** `identity` names the pre-shared key that the peer has used. The key comes from the secret or a token. */
  readonly onEnrolment: (socket: tls.TLSSocket, identity: string) => void;
  /** Leave this out if there are no operators: then operator connections are refused. */
  readonly operators?: OperatorHandlers;
  /**
   * Called for each refused connection. `trivet status` warns about the kinds `wrongSecret` and `unknownKey`.
   */
  readonly onRefused: (address: string, kind: RefusalKind, reason: string) => void;
}

export interface OperatorHandlers {
  /** Without any operator, the port does not offer their protocols. */
  readonly hasAny: () => boolean;
  /** Whether this is an operator's key (DER, SPKI, in Base64). */
  readonly isKnown: (publicKey: string) => boolean;
  /** Called when a client has authenticated with `publicKey`, and that key is known. */
  readonly onOperator: (socket: tls.TLSSocket, publicKey: string) => void;
}

export interface PeerPort {
  readonly port: number;
  /** Sets the credentials when this node has become a member. */
  setCredentials(credentials: Credentials): void;
  /** Sets the certificate that a machine shows to operators before it is a member. */
  showIdentity(identity: ShownIdentity): void;
  close(): void;
}

/** A key and its certificate, in PEM. */
export type ShownIdentity = Pick<Credentials, 'privateKey' | 'certificate'>;

export class PeerPortError extends Error {
  override readonly name = 'PeerPortError';
}

/**
 * This timeout is long, because a busy machine may need a minute for a handshake. `maxConnections` limits how
 * many connections unauthenticated peers can keep open meanwhile.
 */
const handshakeTimeoutMilliseconds = 120_000;
const keepAliveMilliseconds = 30_000;
/** The limit of open connections, far above what a cluster needs. Connections above it are closed at once. */
const maxConnections = 512;

/**
 * Opens the port. `findKey` returns the pre-shared key for an identity. Rejects with `PeerPortError`, which
 * says what to do if the port is in use.
 */
export async function openPeerPort(
  listen: { readonly address: string; readonly port: number },
  findKey: (identity: string) => Buffer | null,
  handlers: PeerPortHandlers,
): Promise<PeerPort> {
  let credentials: Credentials | null = null;
  const identities = new WeakMap<tls.TLSSocket, string>();
  const limiter = new FailureLimiter();
  const server = createTlsServer({
    ...tlsOptions(null),
    ALPNCallback: ({ protocols }) =>
      [alpn.raft, alpn.rpc, alpn.enrolment, ...(handlers.operators?.hasAny() ? operatorProtocols : [])].find(
        (served) => protocols.includes(served),
      ),
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: handshakeTimeoutMilliseconds,
    pskCallback: (socket, identity) => {
      identities.set(socket, identity);
      return limiter.isSlowed(socket.remoteAddress ?? '') ? null : findKey(identity);
    },
  });
  server.maxConnections = maxConnections;
  server.on('connection', (socket: net.Socket) => {
    socket.setNoDelay(true);
    // A machine that lost power leaves its connections open. Keep-alive detects and ends them.
    socket.setKeepAlive(true, keepAliveMilliseconds);
  });
  // Failures of operators are counted separately, so that clients with unknown keys do not slow down machines
  // that enrol.
  const unknownKeys = new FailureLimiter();
  server.on('secureConnection', (socket) => {
    socket.on('error', () => {});
    if (operatorProtocols.includes(socket.alpnProtocol || '') && handlers.operators !== undefined)
      admitOperator(socket, handlers.operators, unknownKeys, handlers.onRefused);
    else dispatch(socket, credentials, identities.get(socket) ?? null, handlers);
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    const wrongSecret = /BAD_RECORD_MAC|DECRYPTION_FAILED|DECRYPT_ERROR/.test(error.code ?? '');
    if (wrongSecret) limiter.failed(socket.remoteAddress ?? '');
    handlers.onRefused(
      socket.remoteAddress ?? 'unknown',
      wrongSecret ? 'wrongSecret' : 'garbage',
      explainAccepted(error.code ?? ''),
    );
    socket.destroy();
  });
  await listenOn(server, listen);
  return {
    port: (server.address() as net.AddressInfo).port,
    setCredentials: (own) => {
      credentials = own;
      server.setSecureContext(tlsOptions(own));
    },
    showIdentity: (identity) => {
      if (credentials === null) server.setSecureContext(tlsOptions(identity));
    },
    close: () => void server.close(),
  };
}

/**
 * Returns the TLS options of the port. TLS 1.3 is for members and operators. The only TLS 1.2 cipher suite
 * needs a pre-shared key, which comes from the enrolment secret or a token. `own` is null until this machine
 * has a certificate.
 */
function tlsOptions(own: ShownIdentity | null): tls.SecureContextOptions {
  return {
    minVersion: 'TLSv1.2',
    ciphers: `TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:${enrolmentCipher}`,
    ...(own ? { key: own.privateKey, cert: own.certificate } : {}),
  };
}

function dispatch(
  socket: tls.TLSSocket,
  own: Credentials | null,
  identity: string | null,
  handlers: PeerPortHandlers,
): void {
  const address = socket.remoteAddress ?? 'unknown';
  const refuse = (kind: 'untrusted' | 'garbage', reason: string): void => {
    socket.destroy();
    handlers.onRefused(address, kind, reason);
  };
  if (socket.alpnProtocol === alpn.enrolment) {
    // TLS 1.3 has pre-shared keys too, but its cipher names do not reveal whether one was used. So the only
    // proof that the peer knows the secret is that this TLS 1.2 cipher suite was negotiated.
    const isProved = socket.getProtocol() === 'TLSv1.2' && socket.getCipher().name === enrolmentCipher;
    if (isProved && identity !== null) handlers.onEnrolment(socket, identity);
    else refuse('untrusted', 'it wants to enrol but did not prove the secret');
    return;
  }
  if (own === null) {
    refuse('untrusted', 'this node is not a member of a cluster yet');
    return;
  }
  const outcome = validateCertificate(socket.getPeerX509Certificate(), own);
  if (outcome.kind === 'untrusted') refuse('untrusted', outcome.reason);
  else if (socket.alpnProtocol === alpn.raft) handlers.onRaft(socket, outcome.peer);
  else if (socket.alpnProtocol === alpn.rpc) handlers.onRpc(socket, outcome.peer);
  else refuse('garbage', 'it did not name a protocol (ALPN)');
}

/**
 * Admits an operator with a known key, and refuses all other clients. After many failures from an address,
 * clients without a known key get no explanation. Operators with a known key are still admitted from that
 * address, because a key cannot be guessed.
 */
function admitOperator(
  socket: tls.TLSSocket,
  operators: OperatorHandlers,
  unknownKeys: FailureLimiter,
  onRefused: PeerPortHandlers['onRefused'],
): void {
  const address = socket.remoteAddress ?? 'unknown';
  const publicKey = provedKey(socket);
  if (publicKey !== null && operators.isKnown(publicKey)) {
    operators.onOperator(socket, publicKey);
    return;
  }
  const isSlowed = unknownKeys.isSlowed(address);
  unknownKeys.failed(address);
  if (isSlowed) socket.destroy();
  else refuseOperator(socket);
  onRefused(address, 'unknownKey', 'it did not prove an operator’s key');
}

/**
 * The public key of the client's certificate (DER, SPKI, in Base64). TLS 1.3 has already verified that the
 * client has the private key. Null if the client has no key, or if Node.js does not support the key's type.
 */
function provedKey(socket: tls.TLSSocket): string | null {
  const certificate = socket.getProtocol() === 'TLSv1.3' ? socket.getPeerX509Certificate() : undefined;
  return (
    orNull(() => certificate?.publicKey.export({ format: 'der', type: 'spki' }))?.toString('base64') ?? null
  );
}

function listenOn(
  server: tls.Server,
  listen: { readonly address: string; readonly port: number },
): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const where = formatEndpoint({ host: listen.address, port: listen.port });
      const text =
        error.code === 'EADDRINUSE'
          ? `The peer port ${where} is in use by another program: stop it, or set peers.port.`
          : `Cannot listen for peers on ${where}: ${error.message}`;
      reject(new PeerPortError(text));
    });
    server.listen({ host: listen.address, port: listen.port }, resolve);
  });
}
