/** Changes the kubeconfig of the person who typed the command, also if the command runs with sudo. */
import os from 'node:os';
import path from 'node:path';
import {
  mergeKubeconfig,
  removeFromKubeconfig,
  usersIn,
  usualKubeconfig,
} from '../../../runtime/cluster/operator/merge-kubeconfig.ts';
import { asUser, homeOf, sudoUser, type User } from '../../base/process/sudo-user.ts';
import { contextName, operatorName } from './cluster-plan.ts';

export interface UserKubeconfig {
  readonly file: string;
  /** The user who ran sudo; null without sudo. */
  readonly owner: User | null;
}

/** Undoes `sudo -E` for HOME. Otherwise the user's cache would get files that only root can change. */
export function useOwnHome(): void {
  if (sudoUser() !== null) process.env.HOME = os.userInfo().homedir;
}

/** Like `useOwnHome`, but only for the records of running clusters. The user's key is still found. */
export function useOwnState(): void {
  if (sudoUser() !== null) process.env.XDG_STATE_HOME ||= path.join(os.userInfo().homedir, '.local/state');
}

/** @param chosen the value of `--kubeconfig` */
export function findKubeconfig(chosen: string | undefined): UserKubeconfig {
  const owner = sudoUser();
  return { file: path.resolve(chosen ?? usualKubeconfig({ ...process.env, HOME: homeOf(owner) })), owner };
}

export function addCluster({ file, owner }: UserKubeconfig, text: string): void {
  asUser(owner, () => mergeKubeconfig(file, text));
}

export function forgetCluster({ file, owner }: UserKubeconfig, name: string): void {
  asUser(owner, () => removeFromKubeconfig(file, `${operatorName}@${contextName(name)}`));
}

/** Removes the entries that `trivet kubeconfig --merge` may have added for a cluster that has ended. */
export function forgetContext({ file, owner }: UserKubeconfig, context: string): void {
  try {
    asUser(owner, () => {
      for (const user of usersIn(file)) if (user.endsWith(`@${context}`)) removeFromKubeconfig(file, user);
    });
  } catch {
    // Nothing can have been merged into a file that cannot be read or written.
  }
}
