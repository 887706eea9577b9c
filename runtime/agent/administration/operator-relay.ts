/**
 * Connects an operator from another machine to a local socket of this machine, so that the operator can send
 * the same requests as a local program.
 */
import net from 'node:net';
import type { TLSSocket } from 'node:tls';
import { operatorMethod } from '../../admin/protocol.ts';

/**
 * Copies all bytes in both directions until one side ends.
 * @param operator the name of the operator, which is sent to the local server in the first line
 */
export function relayOperator(remote: TLSSocket, localSocket: string, operator: string): void {
  const local = net.connect(localSocket);
  local.on('error', () => remote.destroy());
  // Do not destroy the remote connection here, because the last answer may still be on its way.
  local.on('close', () => remote.end());
  remote.on('error', () => local.destroy());
  remote.on('close', () => local.destroy());
  local.write(
    `${JSON.stringify({ id: operatorMethod, method: operatorMethod, params: { name: operator } })}\n`,
  );
  remote.pipe(local).pipe(remote);
}
