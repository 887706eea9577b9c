/**
 * Connects an operator from another machine to a local socket of this machine, so that the operator can send
 * the same requests as a local program.
 */

import type { TLSSocket } from 'node:tls';
import { operatorMethod } from '../../admin/protocol.ts';
import { connect } from '../../base/host/sockets.ts';
import { spentBuffers } from '../../base/spent-buffers.ts';
import type { TeamOperator } from '../../config/team.ts';

/**
 * Copies all bytes in both directions until one side ends.
 * The first line tells the local server who the operator is.
 */
export function relayOperator(
  remote: TLSSocket,
  localSocket: string,
  { name, role, key }: TeamOperator,
): void {
  const local = connect(localSocket);
  local.on('error', () => remote.destroy());
  // Do not destroy the remote connection here, because the last answer may still be on its way.
  local.on('close', () => remote.end());
  remote.on('error', () => local.destroy());
  remote.on('close', () => local.destroy());
  local.write(
    `${JSON.stringify({ id: operatorMethod, method: operatorMethod, params: { name, role, key } })}\n`,
  );
  remote.pipe(local).pipe(remote);
  const spend = spentBuffers('minor');
  remote.on('data', (piece: Buffer) => spend(piece.length));
}
