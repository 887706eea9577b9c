/**
 * Receives the operators' connections on the peer port: short requests, and connections to local sockets.
 * Ends a connection when its operator is removed, or gets another role.
 */

import path from 'node:path';
import type { TLSSocket } from 'node:tls';
import { connect } from '../../base/host/sockets.ts';
import type { Config } from '../../config/schema.ts';
import type { TeamOperator } from '../../config/team.ts';
import { alpn } from '../../peers/alpn.ts';
import { localEndpoint } from '../../peers/endpoint.ts';
import type { OperatorHandlers } from '../../peers/listener.ts';
import { type OperatorHandler, serveOperator } from './operator-handler.ts';
import { relay, relayOperator } from './operator-relay.ts';

export interface OperatorListener extends OperatorHandlers {
  /** Call this when the operators may have changed. */
  readonly review: () => void;
}

/** Connections of one limited operator above this number are closed, so that peers can still connect. */
const maxLimitedConnections = 16;

export function openOperatorListener(
  { admin: { socket: adminSocket }, api }: Pick<Config, 'admin' | 'api'>,
  operators: () => readonly TeamOperator[],
  handler: OperatorHandler,
): OperatorListener {
  const open = new Map<TLSSocket, TeamOperator>();
  const find = (publicKey: string) => operators().find(({ key }) => key === publicKey);
  const mayConnect = ({ role, key }: TeamOperator, { alpnProtocol }: TLSSocket): boolean =>
    role === 'full' ||
    (alpnProtocol !== alpn.update &&
      [...open.values()].filter((other) => other.key === key).length < maxLimitedConnections);
  return {
    hasAny: () => operators().length > 0,
    isKnown: (publicKey) => find(publicKey) !== undefined,
    onOperator: (socket, publicKey) => {
      const operator = find(publicKey);
      if (operator === undefined || !mayConnect(operator, socket)) return void socket.destroy();
      open.set(socket, operator);
      socket.once('close', () => open.delete(socket));
      if (socket.alpnProtocol === alpn.administration) relayOperator(socket, adminSocket, operator);
      else if (socket.alpnProtocol === alpn.update)
        relayOperator(socket, updateSocketOf(adminSocket), operator);
      else if (socket.alpnProtocol === alpn.api)
        relay(socket, connect({ ...localEndpoint(api), noDelay: true }));
      else serveOperator(socket, operator, handler);
    },
    review: () => {
      for (const [socket, { key, role }] of open) if (find(key)?.role !== role) socket.destroy();
    },
  };
}

/** The socket of `trivet-offered-update.socket`, in the same directory as the administration socket. */
function updateSocketOf(adminSocket: string): string {
  return path.join(path.dirname(adminSocket), 'update.sock');
}
