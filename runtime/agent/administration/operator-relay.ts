/**
 * Connects an operator from another machine to a local socket of this machine, so that the operator can send
 * the same requests as a local program.
 */

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { operatorMethod } from '../../admin/protocol.ts';
import { connect } from '../../base/host/sockets.ts';
import { spentBuffers } from '../../base/spent-buffers.ts';
import type { TeamOperator } from '../../config/team.ts';

/** The first line tells the local server who the operator is. */
export function relayOperator(
  remote: TLSSocket,
  localSocket: string,
  { name, role, key }: TeamOperator,
): void {
  const local = connect(localSocket);
  local.write(
    `${JSON.stringify({ id: operatorMethod, method: operatorMethod, params: { name, role, key } })}\n`,
  );
  relay(remote, local);
}

/** Copies all bytes in both directions until one side ends. */
export function relay(remote: TLSSocket, local: Socket): void {
  local.on('error', () => remote.destroy());
  // Do not destroy the remote connection here, because the last answer may still be on its way.
  local.on('close', () => remote.end());
  remote.on('error', () => local.destroy());
  remote.on('close', () => local.destroy());
  remote.pipe(local).pipe(remote);
  const spend = spentBuffers('minor');
  remote.on('data', (piece: Buffer) => spend(piece.length));
}
