/**
 * Outgoing connections to peers: as a member with a certificate, or as a machine that authenticates with the
 * enrolment secret.
 */
import type tls from 'node:tls';
import { threadState } from '../base/host/thread-state.ts';
import { monotonicNow } from '../base/host/time.ts';
import { connectTls, createSecureContext } from '../base/host/tls.ts';
import type { NodeId } from '../raft/types.ts';
import { type AlpnProtocol, alpn } from './alpn.ts';
import { AnswerTimes } from './answer-times.ts';
import { type Endpoint, formatEndpoint } from './endpoint.ts';
import { explainDialed } from './handshake-words.ts';
import { serverNameOf } from './instances.ts';
import { startPatientTimer } from './patient-timer.ts';
import { enrolmentCipher, type SecretKeys } from './secret.ts';
import { type Credentials, validateCertificate } from './trust.ts';

export type DialErrorCode =
  | 'unreachable'
  | 'wrongSecret'
  | 'otherCluster'
  | 'untrusted'
  /**
   * The peer has the key of the expected node, but its certificate is from a CA that this node does not know.
   */
  | 'otherAuthority'
  | 'protocol';

/** The error for a connection that could not be made. */
export class DialError extends Error {
  override readonly name = 'DialError';
  readonly code: DialErrorCode;

  constructor(code: DialErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

/**
 * Timeout for the TCP connection. It is short, because the other machine's kernel answers even if its
 * programs are busy.
 */
const reachMilliseconds = 5_000;
/**
 * Timeout for the TLS handshake, which needs a response from the other agent's process. If a machine misses
 * the timeout, it gets a longer one next time.
 */
const handshakeMilliseconds = 10_000;
/** Durations of handshakes, by address. All kinds of connections share them. */
const handshakeTimes = threadState(() => new AnswerTimes());

/**
 * Connects as a member. Rejects with `DialError` if the peer is unreachable or is not the node `expected`. If
 * `expected` is null, any member is accepted. `instance` is the random name of this agent process
 * (`instances.ts`).
 */
export async function dialMember(
  endpoint: Endpoint,
  protocol: AlpnProtocol,
  own: Credentials,
  expected: NodeId | null,
  instance: string,
): Promise<{ socket: tls.TLSSocket; nodeId: NodeId }> {
  const socket = await connect(endpoint, protocol, {
    secureContext: contextOf(own),
    servername: serverNameOf(instance),
  });
  const outcome = validateCertificate(socket.getPeerX509Certificate(), own);
  if (outcome.kind === 'untrusted') {
    socket.destroy();
    const isExpected = expected !== null && outcome.underOtherAuthority === expected;
    const text = `${formatEndpoint(endpoint)} is not trusted: ${outcome.reason}.`;
    throw new DialError(isExpected ? 'otherAuthority' : 'untrusted', text);
  }
  if (expected !== null && outcome.peer.nodeId !== expected) {
    socket.destroy();
    throw new DialError(
      'untrusted',
      `${formatEndpoint(endpoint)} is node ${outcome.peer.nodeId}, not ${expected}.`,
    );
  }
  return { socket, nodeId: outcome.peer.nodeId };
}

/** The last context of each node, because making one costs more than an attempt to reach a lost member. */
const contexts = new WeakMap<
  Credentials,
  { readonly certificate: string; readonly context: tls.SecureContext }
>();

function contextOf(own: Credentials): tls.SecureContext {
  const { privateKey: key, certificate } = own;
  const known = contexts.get(own);
  // The same credentials return another certificate after a renewal.
  if (known?.certificate === certificate) return known.context;
  const context = createSecureContext({ key, cert: certificate, minVersion: 'TLSv1.3' });
  contexts.set(own, { certificate, context });
  return context;
}

/**
 * Connects with the enrolment secret. If the peer refuses the secret, the error code is `wrongSecret` or
 * `otherCluster`.
 */
export function dialEnrolment(endpoint: Endpoint, keys: SecretKeys): Promise<tls.TLSSocket> {
  return connect(endpoint, alpn.enrolment, {
    ciphers: enrolmentCipher,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.2',
    pskCallback: () => ({ psk: keys.preSharedKey, identity: keys.identity }),
  });
}

/**
 * Connects for the given protocol, without checking the certificate: the caller must do that. Rejects with
 * `DialError`.
 */
export function connect(
  endpoint: Endpoint,
  protocol: AlpnProtocol,
  options: tls.ConnectionOptions,
  firstLimitMilliseconds = handshakeMilliseconds,
): Promise<tls.TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({
      ...options,
      host: endpoint.host,
      port: endpoint.port,
      ALPNProtocols: [protocol],
      // `validateCertificate` checks the certificate, because TLS can only check host names, not clusters and
      // nodes.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    const key = `${endpoint.host} ${endpoint.port}`;
    const giveUp = (): void => void socket.destroy(new Error('it did not answer in time'));
    let stopTimer = startPatientTimer(reachMilliseconds, () => {
      handshakeTimes().forget(key);
      giveUp();
    });
    socket.once('connect', () => {
      stopTimer();
      const limit = handshakeTimes().limit(key, firstLimitMilliseconds);
      const startedAt = monotonicNow();
      socket.once('secureConnect', () => handshakeTimes().answered(key, monotonicNow() - startedAt));
      stopTimer = startPatientTimer(limit, () => {
        handshakeTimes().unanswered(key, limit);
        giveUp();
      });
    });
    socket.setNoDelay(true);
    socket.once('secureConnect', () => {
      stopTimer();
      if (socket.alpnProtocol === protocol) return resolve(socket);
      socket.destroy();
      reject(
        new DialError(
          'protocol',
          `${formatEndpoint(endpoint)} does not speak ${protocol}: it is not a Trivet node, or its version does not support this.`,
        ),
      );
    });
    socket.once('close', () => {
      stopTimer();
      reject(new DialError('unreachable', `${formatEndpoint(endpoint)} closed the connection.`));
    });
    socket.once('error', (error) => {
      stopTimer();
      reject(asDialError(endpoint, error, protocol === alpn.enrolment));
    });
    // Ignore errors until the caller adds its own handler. An unhandled error would end the process.
    socket.on('error', () => {});
  });
}

function asDialError(endpoint: Endpoint, error: NodeJS.ErrnoException, isEnrolment: boolean): DialError {
  const where = formatEndpoint(endpoint);
  const code = error.code ?? '';
  if (/BAD_RECORD_MAC|DECRYPT_ERROR|DECRYPTION_FAILED/.test(code)) {
    return new DialError('wrongSecret', `${where} has another enrolment secret.`, error);
  }
  if (/UNKNOWN_PSK_IDENTITY/.test(code)) {
    return new DialError('otherCluster', `${where} belongs to a cluster with another name.`, error);
  }
  const words = explainDialed(code, isEnrolment) ?? `cannot be reached: ${error.message}.`;
  return new DialError('unreachable', `${where} ${words}`, error);
}
