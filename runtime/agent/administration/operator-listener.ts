/** Receives the operators' connections on the peer port: short requests, and connections to local sockets. */
import path from 'node:path';
import type { TLSSocket } from 'node:tls';
import type { Config } from '../../config/schema.ts';
import { alpn } from '../../peers/alpn.ts';
import type { PeerPortHandlers } from '../../peers/listener.ts';
import { type OperatorHandler, serveOperator } from './operator-handler.ts';
import { relayOperator } from './operator-relay.ts';

/**
 * Returns the handlers for operators. If the configuration lists no operators, there are no handlers, and the
 * peer port refuses all operators.
 */
export function openOperatorListener(
  { operators, admin }: Pick<Config, 'operators' | 'admin'>,
  handler: OperatorHandler,
): Pick<PeerPortHandlers, 'operators'> {
  const names = new Map(operators.map(({ key, name }) => [key, name]));
  if (names.size === 0) return {};
  const onOperator = (socket: TLSSocket, publicKey: string): void => {
    const name = names.get(publicKey) ?? '';
    if (socket.alpnProtocol === alpn.administration) relayOperator(socket, admin.socket, name);
    else if (socket.alpnProtocol === alpn.update) relayOperator(socket, updateSocketOf(admin.socket), name);
    else serveOperator(socket, publicKey, handler);
  };
  return { operators: { isKnown: (publicKey) => names.has(publicKey), onOperator } };
}

/** The socket of `trivet-offered-update.socket`, in the same directory as the administration socket. */
function updateSocketOf(adminSocket: string): string {
  return path.join(path.dirname(adminSocket), 'update.sock');
}
