/** Opens the connection for a request: directly or through a proxy, with TLS if the URL asks for it. */

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { isIP, type Socket } from 'node:net';
import type tls from 'node:tls';
import { httpRequest } from '../host/http.ts';
import { threadState } from '../host/thread-state.ts';
import { dateNow } from '../host/time.ts';
import { connectTls } from '../host/tls.ts';
import { type Address, dial } from './dial.ts';
import { codeOf, HttpError, reasonOf, StatusError } from './http-error.ts';
import { proxyFor } from './proxy.ts';
import { dropNodeAdvice, type Trust, withTrust } from './trust.ts';
import { hostOf, loginHeader, portOf } from './url-parts.ts';

/**
 * Lets a connection resume the last one. That skips the certificate: use it for one origin and one `Trust`.
 */
export interface TlsSession {
  ticket?: Buffer | undefined;
}

/** A resumed session inherits the secret of its first key exchange, whose post-quantum part takes 2 kB. */
const resumingCurves = 'X25519:P-256:P-384';

/**
 * The bundles whose last server needed `checkNamesake`. Their connections save the handshake that would fail.
 */
const namesakeBundles = threadState(() => new Set<string>());
/** Above this number, all of them are forgotten. */
const maxNamesakeBundles = 64;

export interface Route {
  readonly session?: TlsSession | undefined;
  readonly proxy: URL | null;
  readonly trust?: Trust | undefined;
  readonly address?: Address | undefined;
}

/** OpenSSL's error for such a server. */
const selfSignedCode = 'DEPTH_ZERO_SELF_SIGNED_CERT';
const serverUsage = '1.3.6.1.5.5.7.3.1';
/** The OID of name constraints in DER. They are not evaluated here, so a CA that has them is not trusted. */
const nameConstraints = Buffer.from('0603551d1e', 'hex');

/** For an `http:` URL with a proxy, the connection ends at the proxy. */
export function connect(url: URL, route: Route, signal: AbortSignal): Promise<Socket> {
  const { proxy, trust = {}, address = { host: hostOf(url), port: portOf(url) } } = route;
  const open = () => (proxy === null ? dial(address, signal) : passProxy(proxy, url, signal));
  if (url.protocol === 'http:') return open();
  const { session = {} } = route;
  const { only: bundle = '' } = trust;
  const handshake = async (secureContext: tls.SecureContext) => {
    const server = { host: hostOf(url), secureContext };
    if (!namesakeBundles().has(bundle)) {
      try {
        return await startTls(await open(), server, session, signal);
      } catch (error) {
        if (bundle === '' || codeOf(error) !== selfSignedCode) throw error;
      }
    }
    // An unverified server must leave no session behind, so this connection has a session of its own.
    return requireIssuer(
      await startTls(await open(), { ...server, rejectUnauthorized: false }, {}, signal),
      bundle,
      server.host,
    );
  };
  return withTrust(trust, handshake, session.ticket && resumingCurves);
}

/** Verifies the server of a new connection on which nothing was sent yet. */
function requireIssuer(secure: tls.TLSSocket, bundle: string, host: string): Socket {
  const known = namesakeBundles();
  known.delete(bundle);
  if (secure.authorized) return secure;
  try {
    const error = checkNamesake(secure.getPeerX509Certificate(), {
      bundle,
      host,
      nowMilliseconds: dateNow(),
    });
    if (error !== null) throw error;
  } catch (error) {
    secure.destroy();
    throw error;
  }
  if (known.size >= maxNamesakeBundles) known.clear();
  known.add(bundle);
  return secure;
}

/** Opens a connection for another protocol than HTTP, through the proxy that HTTPS would use. */
export async function connectTcp(address: Address, signal: AbortSignal): Promise<Socket> {
  const url = new URL(
    `https://${isIP(address.host) === 6 ? `[${address.host}]` : address.host}:${address.port}`,
  );
  const proxy = proxyFor(url);
  return await (proxy === null ? dial(address, signal) : passProxy(proxy, url, signal));
}

async function startTls(
  socket: Socket,
  server: Pick<tls.ConnectionOptions, 'secureContext' | 'rejectUnauthorized'> & { readonly host: string },
  session: TlsSession,
  signal: AbortSignal,
): Promise<tls.TLSSocket> {
  const offered = session.ticket;
  // If this handshake fails, the next one is a full one.
  session.ticket = undefined;
  // TLS does not allow IP addresses as server names.
  const secure = connectTls({
    socket,
    ...server,
    servername: isIP(server.host) ? '' : server.host,
    session: offered,
  });
  // Node sends this event only after it has verified the server.
  secure.on('session', (ticket) => {
    session.ticket = ticket;
  });
  secure.on('error', () => {});
  try {
    await once(secure, 'secureConnect', { signal });
    // TLS 1.2 sends no new ticket.
    if (secure.isSessionReused()) session.ticket ??= offered;
    return secure;
  } catch (error) {
    secure.destroy();
    throw dropNodeAdvice(error);
  }
}

async function passProxy(proxy: URL, url: URL, signal: AbortSignal): Promise<Socket> {
  let socket: Socket | undefined;
  try {
    socket = await connect(proxy, { proxy: null }, signal);
    if (url.protocol === 'http:') return socket;
    const path = `${url.hostname}:${portOf(url)}`;
    const headers = { host: path, connection: 'keep-alive', ...loginHeader('proxy-authorization', proxy) };
    const sent = httpRequest({ method: 'CONNECT', path, headers, createConnection: () => socket });
    sent.on('error', () => {}).end();
    const [response, , head] = (await once(sent, 'connect', { signal })) as [IncomingMessage, Socket, Buffer];
    if (response.statusCode !== 200) throw new StatusError(response);
    // An SSH server speaks first, and its greeting can arrive together with the proxy's answer.
    if (head.length > 0) socket.unshift(head);
    return socket;
  } catch (error) {
    socket?.destroy();
    const verb = error instanceof StatusError ? 'answers' : 'fails with';
    throw new HttpError('PROXY_FAILED', `the proxy ${verb} ${reasonOf(error)}`);
  }
}

interface Expectation {
  /** The trusted certificates, in PEM. */
  readonly bundle: string;
  readonly host: string;
  readonly nowMilliseconds: number;
}

/**
 * Verifies a server whose certificate has the same subject as its CA. Knative's library makes such pairs for
 * the webhooks of many programs. Go accepts them. OpenSSL takes the server's certificate for a self-signed
 * one, and never looks at the CA. So `connect.ts` calls this check in place of OpenSSL's. Returns why the
 * server is not trusted; null if a CA of the bundle has directly issued its certificate.
 */
function checkNamesake(
  leaf: X509Certificate | undefined,
  { bundle, host, nowMilliseconds }: Expectation,
): Error | null {
  const refuse = (code: string, message: string) => Object.assign(new Error(message), { code });
  const issuers = (bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [])
    .map((pem) => new X509Certificate(pem))
    .filter((ca) => ca.ca && !ca.raw.includes(nameConstraints) && isForServers(ca))
    .filter((ca) => leaf?.issuer === ca.subject && leaf.verify(ca.publicKey));
  if (leaf === undefined || issuers.length === 0) return refuse(selfSignedCode, 'self-signed certificate');
  const isCurrent = ({ validFromDate, validToDate }: X509Certificate): boolean =>
    validFromDate.getTime() <= nowMilliseconds && nowMilliseconds <= validToDate.getTime();
  if (!isCurrent(leaf) || !issuers.some(isCurrent))
    return refuse('CERT_HAS_EXPIRED', 'certificate has expired or is not yet valid');
  if (!isForServers(leaf)) return refuse('INVALID_PURPOSE', 'unsuitable certificate purpose');
  const name = isIP(host)
    ? leaf.checkIP(host)
    : leaf.checkHost(host, { subject: 'never', partialWildcards: false });
  return name === undefined
    ? refuse('ERR_TLS_CERT_ALTNAME_INVALID', `${host} is not among the certificate's altnames`)
    : null;
}

/** Node's `keyUsage` is the extended key usage. A certificate without one is good for every purpose. */
function isForServers({ keyUsage }: X509Certificate): boolean {
  return keyUsage?.includes(serverUsage) ?? true;
}
