/** The files in a fleet's bucket. Each site has at most one file of each kind. Pure. */

export type FileKind = 'report' | 'bundle' | 'configuration' | 'request';

/** Sites write to `reports` and `bundles`. Only operators write to `orders`. */
export const folders = { report: 'reports', bundle: 'bundles', configuration: 'orders', request: 'orders' };

const [KiB, MiB] = [2 ** 10, 2 ** 20];
/** Larger files are refused. A configuration must fit into a Secret. */
export const maxFileBytes = { report: 64 * KiB, bundle: 8 * MiB, configuration: 960 * KiB, request: 4 * KiB };
/** The limits after unpacking. */
export const maxContentBytes = {
  report: 512 * KiB,
  bundle: 12 * MiB,
  configuration: 4 * MiB,
  request: 4 * KiB,
};

/** It has a repository for each epoch of the site's key. */
export function backupFolderOf(site: string): string {
  return `backups/${site}/`;
}

export function pathOf(kind: FileKind, site: string): string {
  return `${folders[kind]}/${site}.${kind}`;
}

/** This file exists once the site has begun its backups of that epoch. */
export function repositoryFileOf(site: string, epoch = 0): string {
  return `${backupFolderOf(site)}${epoch}/config`;
}
