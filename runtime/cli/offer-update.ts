/**
 * `trivet update install FILE --server ADDRESS`: lets a remote machine read an update file from this computer
 * and install it.
 */

import { type FileHandle, open } from 'node:fs/promises';
import path from 'node:path';
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { SystemStatus } from '../admin/protocol.ts';
import { openRelay } from '../cluster/operator/session.ts';
import { explainOtherKey } from '../machine/updates/encryption.ts';
import { offerUpdate } from '../machine/updates/offered-update.ts';
import { alpn } from '../peers/alpn.ts';
import { awaitTrial } from './await-trial.ts';
import { connectRemote } from './connect-remote.ts';
import { followApplication, tell } from './follow-update.ts';
import { explain } from './remote-errors.ts';
import { openSession, type RemoteOptions } from './remote-session.ts';
import { peekUpdate, readPiece, requireStep } from './update-step.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

const trialLimitSeconds = 3_600;

/** With `--wait`, returns only after the trial. */
export async function offerUpdateCommand(file: string, remote: RemoteOptions, input: Input): Promise<void> {
  await using handle = await openUpdateFile(file);
  const { size } = await handle.stat();
  const before = await askSystem(remote);
  // Such a machine has no service that reads the update.
  if (before === null)
    throw new CommandError(
      `${remote.server ?? remote.node ?? 'The machine'} does not run a Trivet image or package.`,
    );
  await requireUpdateKey(file, handle, before);
  await requireStep(file, handle, () => connectRemote(remote));
  const session = await openSession(remote);
  const socket = await openRelay(alpn.update, session).catch((error: Error) => {
    throw explain(error, session);
  });
  try {
    const how = { retry: input.flag('retry'), restart: input.flag('restart'), force: input.flag('force') };
    const offer = { name: path.basename(file), sizeBytes: size, ...how };
    const { ok, message } = await offerUpdate(
      socket,
      offer,
      (at, length) => readPiece(handle, at, length),
      tell,
    );
    if (!ok) throw new CommandError(message);
    tell(message);
  } finally {
    socket.destroy();
  }
  if (!input.flag('wait')) return;
  const { name, version, slot } = await awaitTrial(before, () => askSystem(remote), {
    limitSeconds: trialLimitSeconds,
  });
  tell(`The machine runs version ${version} in slot ${slot}, whose system has passed its trial.`);
  const agent = () => connectRemote(remote);
  if (!(await servesKubernetes(agent))) return;
  const ask = () => askAgent(agent, 'update.rollout', { action: 'status' });
  await followApplication({ name, version, ask, tell, limitSeconds: trialLimitSeconds });
}

/** A machine without a cluster or without the API has no application. */
async function servesKubernetes(agent: AgentAddress): Promise<boolean> {
  const { values } = await askAgent(agent, 'config.show');
  if (values.some((one) => one.path.join('.') === 'api.enabled' && one.value === false)) return false;
  return (await askAgent(agent, 'status')).self.state === 'member';
}

function askSystem(remote: RemoteOptions): Promise<SystemStatus | null> {
  return askAgent(() => connectRemote(remote), 'update.status');
}

/** Rejects with `CommandError`. */
export async function openUpdateFile(file: string): Promise<FileHandle> {
  const handle = await open(file).catch((error: NodeJS.ErrnoException) => {
    const reason = error.code === 'ENOENT' ? 'there is no such file' : error.message;
    throw new CommandError(`The update ${file} cannot be read: ${reason}.`);
  });
  const status = await handle.stat();
  if (status.isFile() && status.size > 0) return handle;
  await handle.close();
  throw new CommandError(
    status.isFile()
      ? `The update ${file} is empty: copy or download it again.`
      : `${file} is not a file: name the .update file that trivet build wrote.`,
  );
}

/** A machine that knows no encryption would only say that the file has an unknown form. */
export async function requireUpdateKey(
  file: string,
  handle: FileHandle,
  system: SystemStatus | null,
): Promise<void> {
  const update = await peekUpdate(handle);
  const objection = system && explainOtherKey(update?.manifest.encryptedFor, system.keyFingerprint);
  if (objection) throw new CommandError(`The update ${file} was not installed. ${objection}`);
}
