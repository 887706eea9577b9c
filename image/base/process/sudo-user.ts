/**
 * The person who has run this command with sudo. Their logins and mirrors apply, but the cache stays root's,
 * so that their home gets no files that only root can change.
 */
import { existsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

export interface User {
  readonly uid: number;
  readonly gid: number;
}

export interface Session {
  /** Null for the user of this process. */
  readonly user: User | null;
  readonly environment: NodeJS.ProcessEnv;
}

export function sudoUser(environment = process.env): User | null {
  const [uid, gid] = [Number(environment.SUDO_UID), Number(environment.SUDO_GID)];
  return process.geteuid?.() === 0 && uid > 0 && gid >= 0 ? { uid, gid } : null;
}

/** The sessions whose settings apply, in order: that of the user who ran sudo, and that of this process. */
export function sessionsOf(environment: NodeJS.ProcessEnv): readonly Session[] {
  const own = { user: null, environment };
  const user = sudoUser(environment);
  if (user === null) return [own];
  try {
    // sudo drops XDG_RUNTIME_DIR, where Podman keeps its logins, and where helpers find the keyring.
    const XDG_RUNTIME_DIR = environment.XDG_RUNTIME_DIR || `/run/user/${user.uid}`;
    const HOME = environment.SUDO_HOME || homeOf(user);
    return [{ user, environment: { ...environment, HOME, XDG_RUNTIME_DIR } }, own];
  } catch {
    // A container can inherit SUDO_UID without the account.
    return [own];
  }
}

/** Returns the path of a file in the home of the user who ran sudo, if that user can reach it. */
export function findSudoUsersFile(environment: NodeJS.ProcessEnv, name: string): string | undefined {
  const [session] = sessionsOf(environment);
  if (!session?.user) return undefined;
  const file = path.join(session.environment.HOME ?? '', name);
  return asUser(session.user, () => existsSync(file)) ? file : undefined;
}

export function homeOf(owner: User | null): string {
  return owner === null ? os.homedir() : asUser(owner, () => os.userInfo().homedir);
}

export function asUser<T>(user: User | null, work: () => T): T {
  if (user === null) return work();
  const gid = process.getegid?.() ?? 0;
  process.setegid?.(user.gid);
  process.seteuid?.(user.uid);
  try {
    return work();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(gid);
  }
}
