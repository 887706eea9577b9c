/** The commands `backup`, `backups` and `restore`, and those that copy volumes. They are one bundle. */
export { backupsCommand } from './backup/list-backups.ts';
export { moveCommand } from './backup/move-claim.ts';
export { restoreCommand } from './backup/restore.ts';
export { snapshotCommand } from './backup/snapshots.ts';
export { backupCommand } from './backup/write-file.ts';
