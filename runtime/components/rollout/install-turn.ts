/**
 * When it is this machine's turn to update, downloads the update, and offers it to the service that installs
 * updates. The agent itself may not write to the slots.
 */
import path from 'node:path';
import { open } from '../../base/host/async-files.ts';
import { connect } from '../../base/host/sockets.ts';
import { messageOf } from '../../base/message-of.ts';
import { type Offer, offerUpdate } from '../../machine/updates/offered-update.ts';
import { FleetError, TemporaryError } from '../../machine/updates/source/fleet-error.ts';
import { completeDownload, downloadUpdate, type OpenBytes, removeOldDownloads } from './download.ts';
import { openDownload } from './source-files.ts';
import type { RolloutState } from './state.ts';
import { copyPath, type Turn } from './turn.ts';

export interface InstallerOptions {
  readonly url: string;
  /** The socket of `trivet-offered-update.socket`. */
  readonly socket: string;
  readonly dataDirectory: string;
  /**
   * Opens the update on another machine of the cluster. Resolves with null if no machine has the update.
   * Rejects if the other machine fails.
   */
  readonly openShared: (sha256: string, offset: number) => Promise<AsyncIterable<Uint8Array> | null>;
  readonly tell: (sentence: string) => void;
}

/** A download is kept at least this long, because other machines may copy it during their turns. */
const keepMilliseconds = 2 * 3_600_000;

/**
 * After this many failures of a patch, the machine installs the whole update. The patch is not tried again,
 * because downloading the patch would delete an unfinished download of the whole update. Failures of the
 * network do not count, because a bad network is the worst place for a larger download.
 */
const maxPatchFailures = 2;

export function openInstaller(options: InstallerOptions) {
  const directory = path.join(options.dataDirectory, 'updates');
  /** How often each patch has failed, by its SHA-256. */
  const patchFailures = new Map<string, number>();
  return {
    directory,
    holds: () => completeDownload(directory),
    install: async (turn: Turn, state: RolloutState) => {
      const { file, patch } = turn;
      const failures = patch === null ? 0 : (patchFailures.get(patch.sha256) ?? 0);
      const chosen = patch === null || failures >= maxPatchFailures ? file : patch;
      try {
        await installFile(options, directory, chosen, turn, state);
      } catch (error) {
        if (chosen === patch && !(error instanceof TemporaryError))
          patchFailures.set(patch.sha256, failures + 1);
        throw error;
      }
    },
    tidy: (turn: Turn | null) => {
      if (turn === null) removeOldDownloads(directory, keepMilliseconds);
    },
  };
}

async function installFile(
  { url, socket, openShared, tell }: InstallerOptions,
  directory: string,
  file: Turn['file'],
  { version }: Turn,
  { roots, offered }: RolloutState,
): Promise<void> {
  const openBytes: OpenBytes = async (offset) => {
    const shared = await openShared(file.sha256, offset).catch((error: unknown) => {
      tell(`The update could not be copied from another machine: ${messageOf(error)}`);
      return null;
    });
    if (shared === null && offered?.file.sha256 === file.sha256)
      throw new TemporaryError(
        'No machine that answers has the file: repeat trivet update install FILE --all.',
      );
    if (shared === null && file.path === copyPath)
      throw new TemporaryError('No machine that answers can copy this version now.');
    return shared ?? (await openDownload(url, file.path, offset));
  };
  const offer = {
    name: version,
    sizeBytes: file.sizeBytes,
    retry: true,
    restart: false,
    isStaged: true,
    roots,
  };
  await offerFile(socket, await downloadUpdate(directory, file, openBytes), offer, tell);
}

/** Lets the service that installs updates read a file. Rejects with its reason. */
export async function offerFile(
  socket: string,
  file: string,
  offer: Offer,
  tell: InstallerOptions['tell'],
): Promise<void> {
  await using handle = await open(file);
  const connection = connect(socket);
  try {
    const { ok, message } = await offerUpdate(
      connection,
      offer,
      async (offset, length) => {
        const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset);
        return buffer.subarray(0, bytesRead);
      },
      tell,
    );
    if (!ok) throw new FleetError(message);
  } finally {
    connection.destroy();
  }
}
