/**
 * The worker of the example: writes a row with SQLite, in a nested worker if `mayStartWorker` is true, and
 * reports the database's journal mode.
 */
import path from 'node:path';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import Database from 'better-sqlite3';

const { file, mayStartWorker } = workerData as { readonly file: string; readonly mayStartWorker: boolean };

if (!mayStartWorker) parentPort?.postMessage(writeNotes());
else {
  const options = { workerData: { file, mayStartWorker: false } };
  const inner = new Worker(path.join(import.meta.dirname, 'core-thread.cjs'), options);
  inner.once('message', (journal) => parentPort?.postMessage(journal));
}

function writeNotes(): unknown {
  const database = new Database(file);
  const journal = database.pragma('journal_mode = WAL', { simple: true });
  database.exec("CREATE TABLE note (text TEXT) STRICT; INSERT INTO note VALUES ('written in the worker')");
  database.close();
  return journal;
}
