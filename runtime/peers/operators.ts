/**
 * Both sides of operator connections on the peer port. `refuseOperator` is for a node that refuses an unknown
 * key, and `dialAsOperator` is for an operator's program. The agent handles the requests.
 */

import type tls from 'node:tls';
import { encodeEnvelope } from '../base/encoding/envelope.ts';
import { setTimeout } from '../base/host/time.ts';
import { type AlpnProtocol, alpn } from './alpn.ts';
import { connect } from './dial.ts';
import type { Endpoint } from './endpoint.ts';
import { writeFrame } from './frames.ts';

/** After this time the socket is destroyed, even if the refusal was not sent. */
const farewellMilliseconds = 1_000;

const refusal = {
  code: 'unknownOperator',
  message:
    'This node knows no operator with this key. Its image was built with another key, or the key was removed or has expired. A full operator can add it: trivet operators add.',
};

/** Answers the first request with a refusal, without reading it, and closes the connection. */
export function refuseOperator(socket: tls.TLSSocket): void {
  socket.resume();
  writeFrame(socket, encodeEnvelope({ id: 1, error: refusal }));
  socket.end();
  setTimeout(() => socket.destroy(), farewellMilliseconds).unref();
}

/** Longer than between members, because each command is a new process and cannot learn who is slow. */
const handshakeMilliseconds = 30_000;

/**
 * Connects with an operator's key and its certificate, in PEM. Rejects with `DialError`. The server's
 * certificate is not checked.
 */
export function dialAsOperator(
  endpoint: Endpoint,
  { privateKey, certificate }: { readonly privateKey: string; readonly certificate: string },
  protocol: AlpnProtocol = alpn.operator,
  signal?: AbortSignal,
): Promise<tls.TLSSocket> {
  const options = { key: privateKey, cert: certificate, minVersion: 'TLSv1.3' } as const;
  return connect(endpoint, protocol, { ...options, ...(signal && { signal }) }, handshakeMilliseconds);
}
