/** Lists the files that belong to a node's membership, and moves them aside. The files are never deleted. */
import path from 'node:path';
import { syncDirectory } from '../base/files/durable.ts';
import { existsSync, mkdirSync, renameSync } from '../base/host/files.ts';

const names = [
  'pki',
  'member.json',
  'log',
  'state.db',
  'state.db-wal',
  'state.db-shm',
  'snapshots',
  'settings.json',
  'registries.json',
  'addons.json',
  'access.json',
  'ranges.json',
];
const joinsOnlyName = 'joins-only';

/**
 * Moves the node's data into a new directory `WHY-N`, and returns that directory. If `identity` is true, the
 * node's key is moved away too, so the node gets a new ID. If `identity` is false, the key stays, and the
 * file `joins-only` is moved away.
 */
export function setAside(dataDirectory: string, why: 'damaged' | 'replaced', identity = false): string {
  const aside = firstFree(dataDirectory, why);
  mkdirSync(aside, { mode: 0o700 });
  const moved = identity ? ['identity', ...names] : [...names, joinsOnlyName];
  for (const name of moved) {
    const from = path.join(dataDirectory, name);
    if (existsSync(from)) renameSync(from, path.join(aside, name));
  }
  syncDirectory(aside);
  syncDirectory(dataDirectory);
  return aside;
}

/**
 * The path of a file that marks the node: while the file exists, the node can join a cluster, but never
 * starts one.
 */
export function joinsOnlyFile(dataDirectory: string): string {
  return path.join(dataDirectory, joinsOnlyName);
}

function firstFree(dataDirectory: string, why: string): string {
  for (let number = 1; ; number += 1) {
    const directory = path.join(dataDirectory, `${why}-${number}`);
    if (!existsSync(directory)) return directory;
  }
}
