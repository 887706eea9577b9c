/**
 * Handles a node whose data is damaged, or whose cluster was replaced by another. A damaged node must not
 * keep its identity, because it may have lost log entries that it had confirmed to the leader. In both cases,
 * the node's files are set aside, and it starts again as a blank node that can only join a cluster. It keeps
 * its name and its volumes. The only member of a cluster waits for `trivet restore` or `trivet recover`.
 */

import { BackgroundFiles } from '../base/files/background-files.ts';
import { readTextIfPresent, writeFileDurably } from '../base/files/durable.ts';
import { existsSync, rmSync } from '../base/host/files.ts';
import { openAddressKeeper } from '../cluster/address-keeper.ts';
import { formerNameFile, nodeNameFile } from '../config/member-file.ts';
import type { DamagedError } from '../datastore/recovery.ts';
import { readSystemStatus } from '../machine/updates/status.ts';
import { joinsOnlyFile, setAside } from './data-directory.ts';

const joinsText = 'The data of this node was set aside once: it joins a cluster, and never starts one.\n';
const aloneText = 'This node was the only member when its data was set aside: it waits for an operator.\n';

export const aloneAdvice =
  'This node was the only member, and its datastore is damaged. Its volumes are untouched. To go on with them, use "trivet restore FILE --without-volumes", or without a backup "trivet recover".';

/** Gives up the node's identity, so that it restarts as a blank node. Returns the message for the user. */
export function startAgainBlank(
  dataDirectory: string,
  error: DamagedError,
  system = readSystemStatus,
): Error {
  if (openAddressKeeper(dataDirectory, new BackgroundFiles()).book.entries().length === 0) {
    if (system()?.state === 'trial')
      return new Error(
        `${error.message} Nothing was changed, because the previous version may still read the data.`,
      );
    const aside = giveUpIdentity(dataDirectory, 'damaged', aloneText);
    return new Error(`${error.message} The data was set aside in ${aside}. ${aloneAdvice}`);
  }
  const aside = giveUpIdentity(dataDirectory, 'damaged');
  const text = `The data was set aside in ${aside}; this node joins its cluster as a new node when the agent starts again.`;
  return new Error(`${error.message} ${text}`);
}

/**
 * Gives up the identity of a node whose cluster was recovered without it. The node will join the recovered
 * cluster as a new node. Returns the message for the user.
 */
export function followSuccessor(dataDirectory: string, clusterId: string, successor: string): Error {
  const aside = giveUpIdentity(dataDirectory, 'replaced');
  return new Error(
    `The cluster ${clusterId} was recovered as ${successor} while this node was offline. The node's data was set aside in ${aside}; the node joins the recovered cluster as a new node when the agent starts again.`,
  );
}

/** Moves all files of the old identity aside. Returns their new directory. */
function giveUpIdentity(dataDirectory: string, why: 'damaged' | 'replaced', mark = joinsText): string {
  // Write this file first. Otherwise a power cut could leave a blank node that starts a second cluster.
  writeFileDurably(joinsOnlyFile(dataDirectory), mark);
  // The damage may have hit this file too.
  const name = readTextIfPresent(nodeNameFile(dataDirectory)) ?? '';
  if (/^[a-z0-9][a-z0-9.-]*$/i.test(name)) writeFileDurably(formerNameFile(dataDirectory), name);
  else rmSync(formerNameFile(dataDirectory), { force: true });
  return setAside(dataDirectory, why, true);
}

/** Whether this node may start a cluster. */
export function mayFound(dataDirectory: string): boolean {
  return !existsSync(joinsOnlyFile(dataDirectory));
}

/** For a blank node: whether it was the only member of a cluster whose data is damaged. */
export function wasDamagedAlone(dataDirectory: string): boolean {
  return readTextIfPresent(joinsOnlyFile(dataDirectory)) === aloneText;
}
