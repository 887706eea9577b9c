/** Connects a command to a remote node. The command then works as if it ran on that node. */

import { AdminClient } from '../admin/client.ts';
import { openRelay } from '../cluster/operator/session.ts';
import { alpn } from '../peers/alpn.ts';
import { failureOf, openSession, type RemoteOptions, type Session } from './remote-session.ts';

/**
 * Opens the administration protocol of a remote node. Rejects with `AdminError` if another attempt may
 * succeed, and with `CommandError` otherwise.
 */
export async function connectRemote(options: RemoteOptions): Promise<AdminClient> {
  return await connectSession(await openSession(options));
}

export async function connectSession(session: Session): Promise<AdminClient> {
  try {
    return new AdminClient(await openRelay(alpn.administration, session));
  } catch (error) {
    throw failureOf(error as Error, session);
  }
}
