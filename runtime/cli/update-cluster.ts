/** `trivet update install FILE --all`: sends the file to one machine, and follows the cluster's update. */

import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import {
  type AdminClient,
  type AgentAddress,
  askAgent,
  connectAdmin,
  isAdminError,
} from '../admin/client.ts';
import { updatePieceBytes } from '../admin/updates.ts';
import { followCluster, tell } from './follow-update.ts';
import { openUpdateFile, requireUpdateKey } from './offer-update.ts';
import { openAgent } from './open-agent.ts';
import { readPiece, requireStep } from './update-step.ts';
import { CommandError } from './words/command-error.ts';

/** A slow machine needs minutes to hash and sync a large file. */
const patience = { timeoutMilliseconds: 600_000 };
/** The longest step without news is an installation, which the cluster ends after two hours. */
const limitSeconds = 3 * 3_600;

export async function updateClusterCommand(file: string, agent: AgentAddress, retry: boolean): Promise<void> {
  await using handle = await openUpdateFile(file);
  await requireUpdateKey(file, handle, await askAgent(agent, 'update.status'));
  await requireStep(file, handle, agent);
  const version = await upload(handle, agent, retry).catch((error: unknown) => {
    if (!isAdminError(error) || error.reason === null) throw error;
    throw new CommandError(`The update ${file} was not installed. ${error.message}`);
  });
  tell('The cluster updates one machine after the other, also if you end this command.');
  // One connection serves until the machine restarts, because a handshake is costly for a busy machine.
  let client = null as AdminClient | null;
  const ask = async () => {
    client ??= await connectAdmin(agent);
    return await client.request('update.rollout', { action: 'status' }).catch((error: unknown) => {
      client?.close();
      client = null;
      throw error;
    });
  };
  await followCluster({ version, limitSeconds, tell, ask }).finally(() => client?.close());
}

/** Continues an upload that was interrupted. Returns the file's version. */
async function upload(handle: FileHandle, agent: AgentAddress, retry: boolean): Promise<string> {
  const { size: sizeBytes } = await handle.stat();
  const pieceAt = (offset: number) => readPiece(handle, offset, updatePieceBytes);
  const hash = createHash('sha256');
  for (let offset = 0; offset < sizeBytes; offset += updatePieceBytes) hash.update(await pieceAt(offset));
  const sha256 = hash.digest('hex');
  using client = await openAgent(agent);
  const head = (await pieceAt(0)).toString('base64');
  const { version, presentBytes } = await client.request(
    'update.begin',
    { sha256, sizeBytes, head, retry },
    patience,
  );
  for (let offset = presentBytes, told = -1; offset < sizeBytes; offset += updatePieceBytes) {
    const percent = 20 * Math.floor((5 * offset) / sizeBytes);
    if (percent > told) tell(`Sending version ${version}: ${percent}% of ${Math.ceil(sizeBytes / 1e6)} MB.`);
    told = percent;
    const data = (await pieceAt(offset)).toString('base64');
    await client.request('update.piece', { sha256, offset, data }, patience);
  }
  await client.request('update.offer', { sha256 }, patience);
  return version;
}
