/**
 * The users and groups in container images that are built from Debian packages, with Debian's fixed IDs.
 * Packages refer to these accounts. Normally, the installation script of the package base-passwd creates
 * them, but the build runs no such scripts.
 */
import {
  type DirectoryNode,
  lookUp,
  newDirectory,
  ownedByRoot,
  place,
} from '../../base/file-tree/file-tree.ts';
import { readTextAt } from './read-tree.ts';

const fixed: readonly (readonly [name: string, id: number, home: string])[] = [
  ['root', 0, '/root'],
  ['daemon', 1, '/usr/sbin'],
  ['bin', 2, '/bin'],
  ['sys', 3, '/dev'],
  ['mail', 8, '/var/mail'],
  ['proxy', 13, '/bin'],
  ['www-data', 33, '/var/www'],
  ['backup', 34, '/var/backups'],
];
const onlyGroups: readonly (readonly [name: string, id: number])[] = [
  ['adm', 4],
  ['tty', 5],
  ['disk', 6],
  ['shadow', 42],
  ['utmp', 43],
  ['staff', 50],
];
const nobody = 65_534;

/** The content of /etc/passwd. */
export const users = [
  ...fixed.map(([name, id, home]) => `${name}:x:${id}:${id}:${name}:${home}:/usr/sbin/nologin\n`),
  `nobody:x:${nobody}:${nobody}:nobody:/nonexistent:/usr/sbin/nologin\n`,
].join('');

/** The content of /etc/group. */
export const groups = [
  ...[...fixed, ...onlyGroups].map(([name, id]) => `${name}:x:${id}:\n`),
  `nogroup:x:${nobody}:\n`,
].join('');

/** Returns the fields of the line of /etc/passwd or /etc/group that has this ID. */
async function findAccount(root: DirectoryNode, file: string, id: string): Promise<string[] | undefined> {
  const lines = ((await readTextAt(root, file)) ?? '').split('\n').map((line) => line.split(':'));
  return lines.find((fields) => fields[2] !== undefined && Number(fields[2]) === Number(id));
}

/**
 * Adds an account with a home directory, and a group, for the IDs that the image does not know. Programs such
 * as PostgreSQL and ssh refuse to run without an account.
 * @param user `UID` or `UID:GID`
 */
export async function addAccount(root: DirectoryNode, user: string): Promise<void> {
  const [userId = '', givenGroup] = user.split(':');
  const account = await findAccount(root, '/etc/passwd', userId);
  const groupId = givenGroup ?? account?.[3] ?? userId;
  if (account === undefined) {
    const name = userId === '0' ? 'root' : `user${userId}`;
    const home = userId === '0' ? '/root' : `/home/${name}`;
    await addLine(root, '/etc/passwd', `${name}:x:${userId}:${groupId}::${home}:/usr/sbin/nologin`);
    const ownership = { ...ownedByRoot(0o755), userId: Number(userId), groupId: Number(groupId) };
    if (lookUp(root, home) === undefined) place(root, home, newDirectory(ownership));
  }
  if ((await findAccount(root, '/etc/group', groupId)) === undefined)
    await addLine(root, '/etc/group', `${groupId === '0' ? 'root' : `group${groupId}`}:x:${groupId}:`);
}

async function addLine(root: DirectoryNode, file: string, line: string): Promise<void> {
  const text = `${((await readTextAt(root, file)) ?? '').replace(/[^\n]$/, '$&\n')}${line}\n`;
  place(root, file, { kind: 'file', ownership: ownedByRoot(0o644), content: { bytes: Buffer.from(text) } });
}
