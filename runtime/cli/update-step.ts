/** Refuses to send an update to a site that cannot take it, and that cannot say so before the trial. */

import type { FileHandle } from 'node:fs/promises';
import { type AgentAddress, askAgent, isAdminError } from '../admin/client.ts';
import { previousVersion, previousVersionMethod, protocolOf } from '../base/previous-version.ts';
import { protocol } from '../base/protocol.ts';
import { isCopiesPart } from '../machine/updates/copies/copy-format.ts';
import { readUnverified } from '../machine/updates/open-update.ts';
import { CommandError } from './words/command-error.ts';

/** Rejects with `CommandError`. */
export async function requireStep(file: string, handle: FileHandle, agent: AgentAddress): Promise<void> {
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset);
    return buffer.subarray(0, bytesRead);
  };
  const update = await readUnverified({ read, close: async () => {} }).catch(() => null);
  // This part shows that the update is newer than the previous version, also in a patch or an encrypted file.
  if (!update?.manifest.parts.some(isCopiesPart)) return;
  // The update may be the repair of an agent that cannot answer.
  const status = await askAgent(agent, 'status').catch(() => null);
  if (status?.self.state !== 'member' || protocolOf(status) >= protocol) return;
  const isTooOld = await askAgent(agent, previousVersionMethod, {}, { timeoutMilliseconds: 5_000 }).then(
    () => false,
    (error: unknown) => isAdminError(error) && error.reason === 'unknownMethod',
  );
  if (!isTooOld) return;
  throw new CommandError(
    `The update ${file} was not installed. This site runs a Trivet before ${previousVersion}. First install a version that was built with Trivet ${previousVersion} on all of its machines (docs/upgrading.md).`,
  );
}
