/**
 * Lets only one agent at a time use a data directory. It uses SQLite's file lock, which is released when the
 * process ends. So no stale lock remains after a power cut or a kill.
 */
import path from 'node:path';
import { Database } from '../base/host/database.ts';
import { DataDirectoryError } from './identity.ts';

export interface DataDirectoryLock {
  release(): void;
}

/** Throws `DataDirectoryError` if another agent holds the directory. */
export function lockDataDirectory(dataDirectory: string): DataDirectoryLock {
  const database = new Database(path.join(dataDirectory, 'lock.db'), { timeout: 0 });
  try {
    // These settings write nothing to the disk, so the lock works on a full disk too.
    database.pragma('journal_mode = MEMORY');
    database.pragma('locking_mode = EXCLUSIVE');
    database.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    database.close();
    if (!(error instanceof Database.SqliteError) || error.code !== 'SQLITE_BUSY') throw error;
    throw new DataDirectoryError(
      `Another agent is using ${dataDirectory}: stop it first, or name another dataDirectory.`,
    );
  }
  return { release: () => database.close() };
}
