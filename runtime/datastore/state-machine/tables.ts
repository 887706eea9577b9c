/**
 * Defines the tables of `state.db` and opens the file. `revisions` has the versions of all keys in the order
 * of their creation. Compaction removes old versions. `current` points to the newest version of each key, so
 * that its value is stored only once. `meta.appliedIndex` is written in the same transaction as the applied
 * entries.
 */
import { Database } from '../../base/host/database.ts';

/** A connection that may write. While a node runs, only its state machine changes data. */
export type Writer = Database.Database & { readonly __writer?: true };
/** A connection opened read-only. */
export type Reader = Database.Database;

/**
 * Increased when the tables change. A file with another format is refused with an error that names both
 * formats.
 */
export const stateFormat = 2;

/**
 * The id of a row is its revision times this number, plus its position among the changes of the revision. Ids
 * stay below 2^53 for 137 billion revisions, which is a thousand per second for four years.
 */
export const maxChangesInARevision = 2 ** 16;

const schema = `
  CREATE TABLE meta (name TEXT PRIMARY KEY, value) WITHOUT ROWID;
  CREATE TABLE revisions (
    id INTEGER PRIMARY KEY,
    key BLOB NOT NULL,
    value BLOB,
    createRevision INTEGER NOT NULL,
    version INTEGER NOT NULL,
    lease INTEGER NOT NULL
  );
  CREATE INDEX revisionsByKey ON revisions (key);
  CREATE TABLE current (
    key BLOB PRIMARY KEY,
    id INTEGER NOT NULL,
    createRevision INTEGER NOT NULL,
    version INTEGER NOT NULL,
    lease INTEGER NOT NULL
  ) WITHOUT ROWID;
  CREATE TABLE leases (id INTEGER PRIMARY KEY, seconds INTEGER NOT NULL, granted INTEGER NOT NULL);
  CREATE TABLE leaseKeys (lease INTEGER NOT NULL, key BLOB NOT NULL, PRIMARY KEY (lease, key)) WITHOUT ROWID;
  CREATE TABLE sessions (id INTEGER PRIMARY KEY, acknowledged INTEGER NOT NULL, lastIndex INTEGER NOT NULL);
  CREATE TABLE answered (
    session INTEGER NOT NULL,
    sequence INTEGER NOT NULL,
    result BLOB NOT NULL,
    PRIMARY KEY (session, sequence)
  ) WITHOUT ROWID;
  CREATE TABLE alarms (alarm TEXT NOT NULL, member TEXT NOT NULL, PRIMARY KEY (alarm, member)) WITHOUT ROWID;
`;

export type StateErrorCode = 'version' | 'corrupt' | 'full' | 'io';

/** The state's file cannot be opened or written. */
export class StateError extends Error {
  override readonly name = 'StateError';
  readonly code: StateErrorCode;

  constructor(code: StateErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

/**
 * Opens or creates the file for writing. A Buffer is opened as a database in memory. Commits are not synced
 * to disk, because the log already is. If a power failure removes entries from this file, they are applied
 * again from the log. The storage thread makes the checkpoints.
 */
export function openForWriting(file: string | Buffer): Writer {
  const database = openDatabase(file, {});
  try {
    // Must be set before the first table is created. Free pages can then be returned to the file system in
    // steps.
    database.pragma('auto_vacuum = INCREMENTAL');
    database.pragma('journal_mode = WAL');
    database.pragma('synchronous = NORMAL');
    database.pragma('wal_autocheckpoint = 0');
    const format = database.pragma('user_version', { simple: true });
    if (format === 0) createTables(database);
    else if (format !== stateFormat) throw versionError(nameOf(file), format);
    return database;
  } catch (error) {
    database.close();
    throw asStateError(error, nameOf(file));
  }
}

/**
 * Opens an existing file for checkpoints only. Unlike `openForWriting`, this does not wait for the writer,
 * whose transaction can stay open for minutes.
 */
export function openForCheckpoint(file: string): Database.Database {
  return openDatabase(file, { fileMustExist: true });
}

/** Opens an existing file read-only. */
export function openForReading(file: string | Buffer): Reader {
  return openDatabase(file, { readonly: true, fileMustExist: typeof file === 'string' });
}

function openDatabase(file: string | Buffer, options: Database.Options): Database.Database {
  try {
    return new Database(file, options);
  } catch (error) {
    throw asStateError(error, nameOf(file));
  }
}

function nameOf(file: string | Buffer): string {
  return typeof file === 'string' ? file : 'the state in memory';
}

function createTables(database: Database.Database): void {
  database.transaction(() => {
    database.exec(schema);
    database.pragma(`user_version = ${stateFormat}`);
  })();
}

function versionError(file: string, format: unknown): StateError {
  const text = `${file} was written by another version of Trivet (format ${format}, this one reads ${stateFormat}): start the version that wrote it.`;
  return new StateError('version', text);
}

/** Converts SQLite's errors. A full disk gets its own code, because a full disk is a temporary problem. */
export function asStateError(error: unknown, file: string): Error {
  if (!(error instanceof Database.SqliteError))
    return error instanceof Error ? error : new Error(String(error));
  // SQLITE_IOERR_SHMSIZE means that there is no space for the index of the write-ahead log.
  if (error.code === 'SQLITE_FULL' || error.code === 'SQLITE_IOERR_SHMSIZE')
    return new StateError('full', `No space is left for ${file}.`, error);
  if (error.code.startsWith('SQLITE_CORRUPT') || error.code === 'SQLITE_NOTADB') {
    return new StateError('corrupt', `${file} is damaged: ${error.message}`, error);
  }
  return new StateError('io', `${file} cannot be used: ${error.message} (${error.code})`, error);
}

/** Returns the whole database, in a form that opens in memory. */
export function serializeState(connection: Reader): Buffer {
  // Bytes 18 and 19 of the header say that the database has a write-ahead log, but a copy has none.
  return connection.serialize().fill(1, 18, 20);
}

/** The id of the first change of a revision. */
export function firstId(revision: number): number {
  return revision * maxChangesInARevision;
}

export function revisionOf(id: number): number {
  return Math.floor(id / maxChangesInARevision);
}
