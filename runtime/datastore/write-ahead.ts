/**
 * Keeps the write-ahead log of the state's file short. SQLite restarts the log only when all its pages are in
 * the database and no transaction is open. Under steady writes that never happens without help, so the log
 * would grow until the disk is full.
 */

import { existsSync } from '../base/host/files.ts';
import { openForReading } from './state-machine/tables.ts';

const frameHeaderBytes = 24;

export interface WriteAhead {
  /** Total size of the pages in the log. */
  readonly bytes: number;
  /** Size of the pages that no checkpoint has moved into the database yet. */
  readonly pendingBytes: number;
}

const empty: WriteAhead = { bytes: 0, pendingBytes: 0 };

/**
 * Asks SQLite for the size of the write-ahead log. Do not read the log's index file directly: closing that
 * file anywhere in the process would release SQLite's locks on it (sqlite.org/howtocorrupt.html, section
 * 2.2).
 */
export function measureWriteAhead(stateFile: string): WriteAhead {
  // The file does not exist before the first transaction.
  if (!existsSync(stateFile)) return empty;
  try {
    return askForSize(stateFile);
  } catch {
    // A full or failing disk must not stop the node here. Writes report the problem.
    return empty;
  }
}

function askForSize(stateFile: string): WriteAhead {
  const reader = openForReading(stateFile);
  try {
    const [log] = reader.pragma('wal_checkpoint(NOOP)') as { log: number; checkpointed: number }[];
    const frameBytes = Number(reader.pragma('page_size', { simple: true })) + frameHeaderBytes;
    // Both numbers are -1 if there is no log.
    const frames = Math.max(0, log?.log ?? 0);
    const pending = Math.max(0, frames - Math.max(0, log?.checkpointed ?? 0));
    return { bytes: frames * frameBytes, pendingBytes: pending * frameBytes };
  } finally {
    reader.close();
  }
}

export interface WriteAheadParts {
  /** Whether the log exceeds its share of the disk. */
  readonly isLong: () => boolean;
  /**
   * Commits the open transaction, then moves the pages in the log into the database. Writes can continue
   * meanwhile.
   */
  readonly checkpoint: () => Promise<boolean>;
  /** Commits the open transaction, then prevents new transactions until the returned function is called. */
  readonly hold: () => () => void;
  readonly onFailed: (error: unknown) => void;
}

export class WriteAheadLimit {
  readonly #parts: WriteAheadParts;
  #working: Promise<void> | null = null;

  constructor(parts: WriteAheadParts) {
    this.#parts = parts;
  }

  /** Starts to shorten the log if it is too long. Call this after entries were applied. */
  consider(): void {
    if (this.#working === null && this.#parts.isLong()) this.#working = this.#shorten();
  }

  /** Resolves when no checkpoint is running. */
  async settled(): Promise<void> {
    await this.#working;
  }

  /**
   * The first checkpoint moves most pages while writes continue. Writes wait only during the second
   * checkpoint, which moves the few new pages and takes two syncs.
   */
  async #shorten(): Promise<void> {
    const { checkpoint, hold, onFailed } = this.#parts;
    try {
      await checkpoint();
      const release = hold();
      try {
        await checkpoint();
      } finally {
        release();
      }
    } catch (error) {
      onFailed(error);
    }
    this.#working = null;
  }
}
