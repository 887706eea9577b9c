/**
 * The storage of a node's state and its snapshots, as the replica sees it. Implemented by real files
 * (`state-files.ts`) and by the simulator's disk.
 */
import type { StateMachine } from './state-machine/state-machine.ts';

/** Describes a snapshot. */
export interface SnapshotFacts {
  readonly index: number;
  readonly term: number;
  /** The Raft configuration at the index, as JSON. */
  readonly configuration: string;
  readonly sizeBytes: number;
  /** SHA-256, hexadecimal. */
  readonly digest: string;
  /** The newest revision in the snapshot. */
  readonly revision: number;
}

/** The metadata that the reader of a copy needs. */
export type CopyFacts = Pick<SnapshotFacts, 'sizeBytes' | 'digest' | 'index' | 'revision'>;

/** A copy of the state at one index. Closing it deletes it. */
export interface StateCopy {
  readonly facts: SnapshotFacts;
  readonly sizeBytes: number;
  read(offset: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** The state that is being received, and how much of it has arrived. */
export interface Transfer {
  readonly digest: string;
  readonly sizeBytes: number;
  readonly writtenBytes: number;
}

/**
 * Stores a state while it is being received. The received data survives restarts, so that the transfer can
 * resume.
 */
export interface IncomingState {
  transfer(): Transfer | null;
  /** Deletes the received data and starts to receive another state. */
  begin(digest: string, sizeBytes: number): void;
  /** Appends data to the bytes received so far. */
  write(data: Uint8Array): void;
  /**
   * Makes the received state durable, and returns its digest and applied index. Rejects if it is not a valid
   * state.
   */
  inspect(): Promise<{ readonly digest: string; readonly appliedIndex: number }>;
  discard(): void;
}

export interface StateStorage {
  readonly incoming: IncomingState;
  /** Opens the state, or creates an empty one. Throws `StateError`. */
  open(): StateMachine;
  /** Deletes the state, which must be closed. */
  remove(): void;
  /**
   * Resolves with true if everything that was committed before the call is now durable. Resolves with false
   * if that is not possible now: try again later.
   */
  checkpoint(): Promise<boolean>;
  /** A consistent copy of the committed state. */
  copy(): Promise<StateCopy>;
  /**
   * Marks the received state as the replacement for the current state. The received state must be complete
   * and checked. The mark survives a crash.
   */
  beginReplacing(): void;
  /**
   * Completes the replacement that `beginReplacing` started, if there is one. The old state must be closed.
   */
  finishReplacing(): void;
  /** Whether free disk space is so low that commands must be refused if they would make the data larger. */
  isSpaceLow(): boolean;
  /** Frees the disk space that is reserved for emergencies. Returns false if there was none. */
  makeRoom(): boolean;
  /**
   * Whether the state's write-ahead log is larger than its share of the disk (see `disk-budget.ts`). Always
   * false if the last call was a moment ago, because measuring takes time.
   */
  isWriteAheadLong(): boolean;
}
