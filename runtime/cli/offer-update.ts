/**
 * `trivet update install FILE --server ADDRESS`: lets a remote machine read an update file from this computer
 * and install it.
 */
import { type FileHandle, open } from 'node:fs/promises';
import path from 'node:path';
import { connectAdmin } from '../admin/client.ts';
import { openRelay } from '../cluster/operator/session.ts';
import { offerUpdate } from '../machine/updates/offered-update.ts';
import { alpn } from '../peers/alpn.ts';
import { connectRemote } from './connect-remote.ts';
import { explain, openSession, type RemoteOptions } from './remote-session.ts';
import { CommandError } from './words/command-error.ts';

export async function offerUpdateCommand(
  file: string,
  remote: RemoteOptions,
  how: { readonly retry: boolean; readonly restart: boolean },
): Promise<void> {
  const handle = await open(file).catch((error: NodeJS.ErrnoException) => {
    const reason = error.code === 'ENOENT' ? 'there is no such file' : error.message;
    throw new CommandError(`The update ${file} cannot be read: ${reason}.`);
  });
  try {
    const { size, isFile } = await statOf(handle);
    if (!isFile)
      throw new CommandError(`${file} is not a file: name the .update file that trivet build wrote.`);
    await requireImage(remote);
    const session = await openSession(remote);
    const socket = await openRelay(alpn.update, session).catch((error: Error) => {
      throw explain(error, session);
    });
    try {
      const offer = { name: path.basename(file), sizeBytes: size, ...how };
      const { ok, message } = await offerUpdate(
        socket,
        offer,
        (at, length) => read(handle, at, length),
        tell,
      );
      if (!ok) throw new CommandError(message);
      tell(message);
    } finally {
      socket.destroy();
    }
  } finally {
    await handle.close();
  }
}

/**
 * Throws if the remote machine does not run a Trivet image, because it then has no service that reads the
 * update.
 */
async function requireImage(remote: RemoteOptions): Promise<void> {
  const client = await connectAdmin(() => connectRemote(remote));
  try {
    const system = await client.request('update.status');
    if (system === null) throw new CommandError(`${remote.server} does not run a Trivet image.`);
  } finally {
    client.close();
  }
}

async function statOf(handle: FileHandle): Promise<{ readonly size: number; readonly isFile: boolean }> {
  const found = await handle.stat();
  return { size: found.size, isFile: found.isFile() };
}

async function read(handle: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset);
  return buffer.subarray(0, bytesRead);
}

function tell(sentence: string): void {
  process.stdout.write(`trivet update: ${sentence}\n`);
}
