/**
 * Does slow work on the state's files on a separate thread with its own connections: it syncs the state
 * (checkpoints) and copies it (snapshots). This way, a slow SD card delays no other work.
 */
import { createHash } from 'node:crypto';
import type { MessagePort, Worker } from 'node:worker_threads';
import { openScoped } from '../base/files/scoped-file.ts';
import { createReadStream, fsyncSync, rmSync, statSync } from '../base/host/files.ts';
import { JobThread } from '../base/threads/job-thread.ts';
import { runJobs } from '../base/threads/jobs.ts';
import { StateView } from './state-machine/reading.ts';
import { openForCheckpoint, openForReading } from './state-machine/tables.ts';
import type { SnapshotFacts } from './state-storage.ts';

/** The thread ends after this idle time, because an idle node rarely needs it. */
const restMilliseconds = 120_000;

const jobs = { checkpoint, snapshot };

/** Runs in the worker thread. */
export function runStorageThread(port: MessagePort): void {
  runJobs(port, () => jobs);
}

/**
 * Sends jobs to the storage thread. The thread is started only when it gets its first job, so that an idle
 * node runs without it.
 */
export class StorageThread extends JobThread<typeof jobs> {
  constructor(start: () => Worker) {
    super({ title: 'the storage thread', start, restMilliseconds });
  }
}

/**
 * Moves committed pages into the state's file and syncs it. Returns true if everything that was committed
 * before the call is durable there. Returns false if an open reader blocked the checkpoint: try again later.
 */
function checkpoint(stateFile: string): boolean {
  const connection = openForCheckpoint(stateFile);
  try {
    const [outcome] = connection.pragma('wal_checkpoint(PASSIVE)') as {
      busy: number;
      log: number;
      checkpointed: number;
    }[];
    return outcome !== undefined && outcome.busy === 0 && outcome.log === outcome.checkpointed;
  } finally {
    connection.close();
  }
}

/** Writes a consistent, synced copy of the state. */
async function snapshot(stateFile: string, snapshotFile: string): Promise<SnapshotFacts> {
  rmSync(snapshotFile, { force: true });
  const source = openForReading(stateFile);
  try {
    source.prepare('VACUUM INTO ?').run(snapshotFile);
  } finally {
    source.close();
  }
  syncFile(snapshotFile);
  const copy = openForReading(snapshotFile);
  try {
    const view = new StateView(copy);
    return {
      index: view.number('appliedIndex'),
      term: view.number('appliedTerm'),
      configuration: view.text('configuration') ?? '',
      sizeBytes: statSync(snapshotFile).size,
      digest: await digestFile(snapshotFile),
      revision: view.number('revision'),
    };
  } finally {
    copy.close();
  }
}

function syncFile(file: string): void {
  using opened = openScoped(file, 'r+');
  fsyncSync(opened.descriptor);
}

/** SHA-256 of a file, hexadecimal. */
export async function digestFile(file: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  return hash.digest('hex');
}
