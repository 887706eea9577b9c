/**
 * Answers remote requests of an operator whose key is verified. There are only three requests: for the node's
 * identity, for its status, and for a certificate. All other requests use the administration protocol
 * (`operator-relay.ts`).
 */

import type { TLSSocket } from 'node:tls';
import type { OperatorHello } from '../../admin/protocol.ts';
import { type Warned, withoutLogs } from '../../base/problems/sentences.ts';
import { type OperatorParams, operatorParams } from '../../cluster/certificates/operators.ts';
import type { TeamOperator } from '../../config/team.ts';
import { strangerFrameLimitBytes } from '../../peers/frames.ts';
import { isFloatingHost } from '../../peers/own-hosts.ts';
import { RpcError, serveRpc } from '../../peers/rpc.ts';

export interface OperatorHandler {
  /**
   * @param isAlone whether this connection uses the self-signed certificate of a machine that is not a member
   */
  hello(isAlone: boolean): Promise<OperatorHello>;
  /** Returns the same as `trivet status --json`. */
  status(): Promise<unknown>;
  /** Rejects with `RpcError`. */
  certificate(params: OperatorParams): Promise<unknown>;
}

/**
 * A connection is closed if it sends no request for this long. Programs that wait for a status send requests
 * more often.
 */
const idleMilliseconds = 60_000;

/** Serves the connection until it ends. The caller has verified the operator's key. */
export function serveOperator(
  socket: TLSSocket,
  { key, role }: TeamOperator,
  handler: OperatorHandler,
): void {
  socket.setTimeout(idleMilliseconds, () => socket.destroy());
  // Look at the certificate of this connection, because the machine may become a member while the connection
  // is open.
  const shown = socket.getX509Certificate();
  const isAlone = shown?.issuer === shown?.subject;
  serveRpc(socket, strangerFrameLimitBytes, async (method, params) => {
    switch (method) {
      case 'hello':
        return {
          ...(await handler.hello(isAlone)),
          role,
          ...(isFloatingHost(socket.localAddress) && { isFloating: true }),
        };
      case 'status':
        return role === 'full' ? handler.status() : withoutLogs((await handler.status()) as Warned);
      case 'certificate':
        return handler.certificate(operatorParams.parse({ ...params, publicKey: key }));
      default:
        throw new RpcError('unknownMethod', `This version does not support "${method}" for operators.`);
    }
  });
}
