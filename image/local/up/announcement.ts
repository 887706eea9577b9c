/** Tells the commands of this user about a local cluster, so that they need no `--server` and `--keys`. */

import { mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { recordProcess } from '../../../runtime/base/process-identity.ts';
import {
  type ClusterDescription,
  descriptionFile,
  listRunning,
  readRunning,
  runningDirectory,
} from '../../../runtime/cli/clusters/running-clusters.ts';
import { hasOwnAgent } from '../../../runtime/cli/commands/reach-node.ts';
import { operatorKeyFile } from '../../../runtime/cluster/operator/key-directories.ts';
import { writePrivate } from '../../../runtime/cluster/operator/merge-kubeconfig.ts';
import { asUser, homeOf, type User } from '../../base/process/sudo-user.ts';

export class Announcement implements Disposable {
  readonly name: string;
  readonly #owner: User | null;
  readonly #privateKey: string | null;
  #written = '';

  /** @param owner the user who ran sudo. That user gets a copy of the key. */
  constructor(name: string, privateKey: string | null, owner: User | null) {
    this.name = name;
    this.#owner = owner;
    this.#privateKey = privateKey;
  }

  update(description: ClusterDescription): void {
    const text = JSON.stringify({ ...description, ...recordProcess() });
    if (text === this.#written) return;
    inEachDirectory(this.name, this.#owner, (directory) => {
      if (readRunning(directory)?.pid !== process.pid) {
        // An earlier cluster of this name has left its pinned CA.
        rmSync(directory, { recursive: true, force: true });
        mkdirSync(directory, { recursive: true, mode: 0o700 });
        if (this.#privateKey !== null) writePrivate(path.join(directory, operatorKeyFile), this.#privateKey);
      }
      writePrivate(path.join(directory, descriptionFile), text);
    });
    this.#written = text;
  }

  [Symbol.dispose](): void {
    withdraw(this.name, this.#owner);
  }
}

/** Removes an announcement, unless another process runs a cluster with this name. */
export function withdraw(name: string, owner: User | null): void {
  inEachDirectory(name, owner, (directory) => {
    if ((readRunning(directory)?.pid ?? process.pid) === process.pid)
      rmSync(directory, { recursive: true, force: true });
  });
}

/** Whether the user who ran sudo reaches the cluster without sudo. */
export function isAnnouncedTo(owner: User, name: string): boolean {
  const directory = directoryOf(owner, name);
  return asUser(owner, () => readRunning(directory) !== null);
}

/** Returns the words that a printed command needs to reach this cluster, with a space before them. */
export function optionFor(name: string): string {
  return listRunning().length > 1 || process.env.TRIVET_SERVER || hasOwnAgent() ? ` --cluster ${name}` : '';
}

function directoryOf(owner: User, name: string): string {
  return path.join(runningDirectory({ HOME: homeOf(owner) }), name);
}

function inEachDirectory(name: string, owner: User | null, work: (directory: string) => void): void {
  work(path.join(runningDirectory(), name));
  if (owner === null) return;
  try {
    const directory = directoryOf(owner, name);
    asUser(owner, () => work(directory));
  } catch {
    // The user may have no home that can be written. `trivet up` then prints its commands with sudo.
  }
}
