/**
 * Reads the bearer token of a request from the Authorization header. Browsers cannot set headers for
 * WebSockets, so they send the token as one of the protocols.
 * (k8s.io/apiserver/pkg/authentication/request/bearertoken, websocket) Pure.
 */
import type { Headers } from './headers.ts';

export type PresentedToken =
  | { readonly kind: 'none' }
  | { readonly kind: 'token'; readonly token: string }
  | { readonly kind: 'malformed'; readonly why: string };

const none: PresentedToken = { kind: 'none' };
const protocolPrefix = 'base64url.bearer.authorization.k8s.io.';

export function tokenOfHeader(headers: Headers): PresentedToken {
  const [scheme = '', token = ''] = (headers.authorization?.[0] ?? '').trim().split(' ');
  return scheme.toLowerCase() === 'bearer' && token !== '' ? { kind: 'token', token } : none;
}

export function tokenOfProtocols(headers: Headers): PresentedToken {
  if (!isWebSocketRequest(headers)) return none;
  const protocols = offeredProtocols(headers);
  const tokens = protocols.filter((protocol) => protocol.startsWith(protocolPrefix));
  const [first] = tokens;
  if (first === undefined) return none;
  if (tokens.length > 1) return malformed('multiple base64.bearer.authorization tokens specified');
  const encoded = first.slice(protocolPrefix.length);
  if (!/^[A-Za-z0-9_-]*$/.test(encoded))
    return malformed('invalid base64.bearer.authorization token encoding');
  const token = Buffer.from(encoded, 'base64url').toString();
  if (token === '') return none;
  // The client must offer a protocol besides the token, because the server has to choose one for its
  // response.
  return protocols.length === 1 ? malformed('missing additional subprotocol') : { kind: 'token', token };
}

/** The protocols that the client offers, without its token. */
export function protocolsWithoutToken(headers: Headers): readonly string[] {
  return offeredProtocols(headers).filter((protocol) => !protocol.startsWith(protocolPrefix));
}

function offeredProtocols(headers: Headers): readonly string[] {
  return (headers['sec-websocket-protocol'] ?? [])
    .flatMap((header) => header.split(','))
    .map((protocol) => protocol.trim())
    .filter((protocol) => protocol !== '');
}

function isWebSocketRequest(headers: Headers): boolean {
  const words = (name: string): readonly string[] =>
    (headers[name] ?? []).flatMap((header) => header.toLowerCase().split(',')).map((word) => word.trim());
  return words('connection').includes('upgrade') && words('upgrade').includes('websocket');
}

function malformed(why: string): PresentedToken {
  return { kind: 'malformed', why };
}
