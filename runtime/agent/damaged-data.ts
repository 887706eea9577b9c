/**
 * Handles a node whose data is damaged, or whose cluster was replaced by another. A damaged node must not
 * keep its identity, because it may have lost log entries that it had confirmed to the leader. In both cases,
 * the node's files are set aside, and it starts again as a blank node that can only join a cluster. The
 * exception is a damaged node that is the only member: it keeps its files.
 */

import { existsSync, rmSync } from 'node:fs';
import { BackgroundFiles } from '../base/files/background-files.ts';
import { readTextIfPresent, writeFileDurably } from '../base/files/durable.ts';
import { openAddressKeeper } from '../cluster/address-keeper.ts';
import { formerNameFile, nodeNameFile } from '../config/member-file.ts';
import type { DamagedError } from '../datastore/recovery.ts';
import { joinsOnlyFile, setAside } from './data-directory.ts';

/**
 * Gives up the node's identity, so that the node restarts as a new, blank one. If the node is the only
 * member, nothing is changed, because no other node has its data. Returns the message for the user.
 */
export function startAgainBlank(dataDirectory: string, error: DamagedError): Error {
  if (openAddressKeeper(dataDirectory, new BackgroundFiles()).book.entries().length === 0) {
    const text = `This node is the only member, so no other node has a copy of its data: nothing was changed in ${dataDirectory}. Restore this directory from a copy, or delete it to start again without the data.`;
    return new Error(`${error.message} ${text}`);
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
function giveUpIdentity(dataDirectory: string, why: 'damaged' | 'replaced'): string {
  // Write this file first. Otherwise a power cut could leave a blank node that starts a second cluster.
  writeFileDurably(
    joinsOnlyFile(dataDirectory),
    'The data of this node was set aside once: it joins a cluster, and never starts one.\n',
  );
  // A damaged node needs a new name, because its old entry stays in the list of members.
  const name = why === 'replaced' ? readTextIfPresent(nodeNameFile(dataDirectory)) : null;
  if (name === null) rmSync(formerNameFile(dataDirectory), { force: true });
  else writeFileDurably(formerNameFile(dataDirectory), name);
  return setAside(dataDirectory, why, true);
}

/** Whether this node may start a cluster. */
export function mayFound(dataDirectory: string): boolean {
  return !existsSync(joinsOnlyFile(dataDirectory));
}
