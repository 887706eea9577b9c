/** Opens the connection for a request: directly or through a proxy, with TLS if the URL asks for it. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { isIP, type Socket } from 'node:net';
import type tls from 'node:tls';
import { httpRequest } from '../host/http.ts';
import { connectTls } from '../host/tls.ts';
import { type Address, dial } from './dial.ts';
import { HttpError, reasonOf, StatusError } from './http-error.ts';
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

export interface Route {
  readonly session?: TlsSession | undefined;
  readonly proxy: URL | null;
  readonly trust?: Trust | undefined;
  readonly address?: Address | undefined;
}

/** For an `http:` URL with a proxy, the connection ends at the proxy. */
export function connect(url: URL, route: Route, signal: AbortSignal): Promise<Socket> {
  const { proxy, trust = {}, address = { host: hostOf(url), port: portOf(url) } } = route;
  const open = () => (proxy === null ? dial(address, signal) : passProxy(proxy, url, signal));
  if (url.protocol === 'http:') return open();
  const { session = {} } = route;
  const handshake = async (context: tls.SecureContext) =>
    startTls(await open(), hostOf(url), context, session, signal);
  return withTrust(trust, handshake, session.ticket && resumingCurves);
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
  host: string,
  secureContext: tls.SecureContext,
  session: TlsSession,
  signal: AbortSignal,
): Promise<Socket> {
  const offered = session.ticket;
  // If this handshake fails, the next one is a full one.
  session.ticket = undefined;
  // TLS does not allow IP addresses as server names.
  const secure = connectTls({
    socket,
    secureContext,
    host,
    servername: isIP(host) ? '' : host,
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
