/**
 * One machine of the test cluster: a core, a disk that keeps only synced writes, a state machine, and the
 * snapshots that it has received. It does the work that the core describes in each `Ready`, one step at a
 * time.
 */
import { Raft, type RaftOptions } from '../raft.ts';
import type { Entry, HardState, LogIndex, Message, NodeId, Ready, SnapshotMeta, Term } from '../types.ts';
import type { SafetyChecker } from './checker.ts';

export interface Disk {
  hardState: HardState | null;
  base: SnapshotMeta;
  entries: Entry[];
}

export type CoreSettings = Omit<RaftOptions, 'id' | 'recovered'>;

export interface NodeDependencies {
  readonly settings: CoreSettings;
  readonly checker: SafetyChecker;
  send(messages: readonly Message[]): void;
  wantSnapshot(from: NodeId, to: NodeId, session: number): void;
  readAnswered(context: string, index: LogIndex | null): void;
}

const decoder = new TextDecoder();

export class TestNode {
  readonly id: NodeId;
  readonly #around: NodeDependencies;
  #raft: Raft;
  up = true;
  disk: Disk;
  /** Readys that are not synced yet, oldest first. */
  unsynced: Ready[] = [];
  /** The state machine: the entry that was applied at each index, from 1 on. */
  machine: Entry[] = [];
  /** State machines that were delivered for `installSnapshot`, by index. */
  received = new Map<LogIndex, Entry[]>();
  /** All entries of the log by index, including those that are not synced yet. */
  mirror = new Map<number, Entry>();

  constructor(id: NodeId, disk: Disk, around: NodeDependencies) {
    this.id = id;
    this.disk = disk;
    this.#around = around;
    this.#raft = this.#boot();
  }

  get raft(): Raft {
    return this.#raft;
  }

  get appliedIndex(): LogIndex {
    return this.machine.length as LogIndex;
  }

  /** The applied commands as text. */
  get commands(): string[] {
    return this.machine.filter((each) => each.kind === 'command').map((each) => decoder.decode(each.data));
  }

  /**
   * Crashes the node: unsynced writes are lost. The state machine goes back to the index `appliedAfter`, but
   * not before the base of the log, because older entries could not be applied again. If `torn`, one part of
   * the oldest unsynced write has reached the disk: its `hardState`.
   */
  crash(appliedAfter: number = this.appliedIndex, torn = false): void {
    this.up = false;
    const half = this.unsynced[0]?.hardState ?? null;
    if (torn && half !== null) {
      this.disk.hardState = half;
      this.#around.checker.hardStateSaved(this.id, half);
    }
    this.unsynced = [];
    this.received.clear();
    this.machine.length = Math.max(this.disk.base.index, Math.min(appliedAfter, this.machine.length));
  }

  restart(): void {
    this.up = true;
    this.#raft = this.#boot();
  }

  /** Takes all Readys: sends messages and applies entries, but does not sync the writes. */
  takeAll(): void {
    while (this.up && this.#raft.hasReady()) this.#take(this.#raft.takeReady());
  }

  /** Syncs the oldest write to the disk. */
  syncOne(): void {
    const ready = this.unsynced.shift();
    if (ready === undefined) return;
    if (ready.hardState !== null) {
      this.disk.hardState = ready.hardState;
      this.#around.checker.hardStateSaved(this.id, ready.hardState);
    }
    if (ready.snapshot !== null) this.#install(ready.snapshot);
    const first = ready.entries[0];
    if (first !== undefined) {
      this.disk.entries = [...this.disk.entries.filter((each) => each.index < first.index), ...ready.entries];
    }
    this.#around.send(ready.messagesAfterPersist);
    this.#raft.persisted(ready.number);
  }

  compact(index: LogIndex): void {
    const base = this.#raft.compact(index);
    this.disk.base = base;
    this.disk.entries = this.disk.entries.filter((each) => each.index > base.index);
  }

  #boot(): Raft {
    this.mirror = new Map(this.disk.entries.map((each) => [each.index, each]));
    const recovered = { ...this.disk, entries: [...this.disk.entries] };
    const raft = new Raft({ ...this.#around.settings, id: this.id, recovered });
    raft.applied(this.appliedIndex);
    return raft;
  }

  #take(ready: Ready): void {
    this.#around.send(ready.messages);
    this.#mirror(ready);
    this.unsynced.push(ready);
    for (const { to, session } of ready.snapshotsToSend) this.#around.wantSnapshot(this.id, to, session);
    for (const { context, index } of ready.reads) this.#around.readAnswered(context, index);
    for (const entry of ready.committed) this.#apply(entry);
    const status = this.#raft.status();
    if (status.role === 'leader') this.#around.checker.leaderSeen(status, this.mirror);
  }

  #mirror(ready: Ready): void {
    if (ready.snapshot !== null) this.mirror.clear();
    const first = ready.entries[0];
    if (first === undefined) return;
    for (const index of this.mirror.keys()) if (index >= first.index) this.mirror.delete(index);
    let previous: Term | null = this.mirror.get(first.index - 1)?.term ?? null;
    for (const entry of ready.entries) {
      this.mirror.set(entry.index, entry);
      this.#around.checker.entryAppended(entry, previous);
      previous = entry.term;
    }
  }

  #apply(entry: Entry): void {
    if (entry.index !== this.machine.length + 1) {
      throw new Error(
        `${this.id} was given entry ${entry.index} to apply, but the next one is ${this.machine.length + 1}`,
      );
    }
    this.#around.checker.entryCommitted(this.id, entry);
    this.machine.push(entry);
    this.#raft.applied(entry.index);
  }

  #install(snapshot: SnapshotMeta): void {
    const machine = this.received.get(snapshot.index);
    if (machine === undefined)
      throw new Error(`${this.id} accepted a snapshot at ${snapshot.index} that was never delivered`);
    this.machine = [...machine];
    this.disk.base = snapshot;
    this.disk.entries = [];
  }
}
