/**
 * Remembers which commands were applied. If the result of a command was lost and the command is proposed
 * again, it is not applied a second time (Ongaro, section 6.3). Each start of a node begins a new session.
 * The results of a session are kept in memory and written when the state is committed. Most results are
 * acknowledged by then and never reach the disk.
 */
import type { LogIndex } from '../../raft/types.ts';
import type { CommandId, CommandResult } from './commands.ts';
import { decodeResult, encodeResult } from './result-codec.ts';
import type { Writer } from './tables.ts';

/**
 * A session expires if none of its commands appears in this many consecutive log entries. No request waits
 * that long.
 */
const sessionEntries = 1_000_000;
/** Expired sessions are removed at every entry whose index is a multiple of this. */
const lookEvery = 10_000;
/** Results larger than this are not kept: only the fact that the command was applied is recorded. */
const maxKeptAnswer = 4096;

interface Session {
  acknowledged: number;
  lastIndex: number;
  /** Whether the session has changed since its row was written. */
  changed: boolean;
  /** Encoded results by sequence number. A result that was too large to keep has no bytes. */
  readonly answers: Map<number, Uint8Array>;
  /** Sequence numbers of the results that have no row yet. */
  unsaved: number[];
}

export type Earlier =
  | { readonly kind: 'new' }
  | { readonly kind: 'answered'; readonly result: CommandResult }
  /** The command was applied, or may have been. Its result is no longer known. */
  | { readonly kind: 'forgotten' };

export class Sessions {
  readonly #sessions = new Map<number, Session>();
  readonly #all;
  readonly #save;
  readonly #end;
  readonly #allAnswers;
  readonly #store;
  readonly #forget;

  constructor(writer: Writer) {
    this.#all = writer.prepare<[], { id: number; acknowledged: number; lastIndex: number }>(
      'SELECT * FROM sessions',
    );
    this.#save = writer.prepare(
      'INSERT OR REPLACE INTO sessions (id, acknowledged, lastIndex) VALUES (?, ?, ?)',
    );
    this.#end = writer.prepare('DELETE FROM sessions WHERE id = ?');
    this.#allAnswers = writer.prepare<[], { session: number; sequence: number; result: Uint8Array }>(
      'SELECT * FROM answered',
    );
    this.#store = writer.prepare(
      'INSERT OR REPLACE INTO answered (session, sequence, result) VALUES (?, ?, ?)',
    );
    this.#forget = writer.prepare('DELETE FROM answered WHERE session = ? AND sequence < ?');
    this.reload();
  }

  /** Reloads everything after the database was rolled back. */
  reload(): void {
    this.#sessions.clear();
    for (const { id, acknowledged, lastIndex } of this.#all.all())
      this.#sessions.set(id, { acknowledged, lastIndex, changed: false, answers: new Map(), unsaved: [] });
    for (const { session, sequence, result } of this.#allAnswers.all())
      this.#sessions.get(session)?.answers.set(sequence, result);
  }

  /**
   * Returns whether the command with this id was already applied. Also updates `lastIndex` and `acknowledged`
   * of its session.
   */
  meet(id: CommandId, index: LogIndex): Earlier {
    const session = this.#sessions.get(id.session);
    if (session === undefined) {
      // This session is unknown here. If the client has already received results in it, it must have expired.
      if (id.acknowledged > 1) return { kind: 'forgotten' };
      const news = { lastIndex: index, changed: true, answers: new Map(), unsaved: [] };
      this.#sessions.set(id.session, { acknowledged: 1, ...news });
      return { kind: 'new' };
    }
    session.lastIndex = index;
    session.changed = true;
    if (id.sequence < session.acknowledged) return { kind: 'forgotten' };
    session.acknowledged = Math.max(session.acknowledged, id.acknowledged);
    const answer = session.answers.get(id.sequence);
    if (answer === undefined) return { kind: 'new' };
    return answer.length === 0 ? { kind: 'forgotten' } : { kind: 'answered', result: decodeResult(answer) };
  }

  answer(id: CommandId, result: CommandResult): void {
    const session = this.#sessions.get(id.session);
    const bytes = encodeResult(result);
    // Copy the bytes out of Node's pool. The answers would keep all its buffers alive until the next commit.
    session?.answers.set(id.sequence, new Uint8Array(bytes.length <= maxKeptAnswer ? bytes : []));
    session?.unsaved.push(id.sequence);
  }

  /** Removes expired sessions. Called for every entry, so that all replicas do so at the same entry. */
  passed(index: LogIndex): void {
    if (index % lookEvery !== 0) return;
    for (const [id, { lastIndex }] of this.#sessions) {
      if (lastIndex > index - sessionEntries) continue;
      this.#sessions.delete(id);
      this.#end.run(id);
      this.#forget.run(id, Number.MAX_SAFE_INTEGER);
    }
  }

  /** Writes all changes since the last call. Must be called before a commit. */
  flush(): void {
    for (const [id, session] of this.#sessions) {
      if (!session.changed) continue;
      session.changed = false;
      this.#save.run(id, session.acknowledged, session.lastIndex);
      this.#forget.run(id, session.acknowledged);
      for (const sequence of session.answers.keys())
        if (sequence < session.acknowledged) session.answers.delete(sequence);
      for (const sequence of session.unsaved) {
        const answer = session.answers.get(sequence);
        if (answer !== undefined) this.#store.run(id, sequence, answer);
      }
      session.unsaved = [];
    }
  }
}
