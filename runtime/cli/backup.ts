/** The commands `backup`, `backups` and `restore`. They are one bundle of the executable. */
export { backupsCommand } from './backup/list-backups.ts';
export { restoreCommand } from './backup/restore.ts';
export { backupCommand } from './backup/write-file.ts';
