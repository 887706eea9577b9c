/** The host's SQLite files. */
export { default as Database } from 'better-sqlite3';
