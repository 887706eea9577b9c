/** Callers that wait until their command is applied, or until the state is new enough for their read. */
import type { Entry, LogIndex, Term } from '../raft/types.ts';
import type { StoreDependencies } from './clock.ts';
import { nameOfCommand } from './state-machine/command-codec.ts';
import type { CommandResult } from './state-machine/commands.ts';

/**
 * The error for a proposal whose result is unknown, for example because its entry was replaced or the node
 * stops. The command may or may not have been applied: propose it again with the same id.
 */
export class LostError extends Error {
  override readonly name = 'LostError';
}

/** `late`: the node that has sent the command answers its client without this node's result. */
export type Urgency = 'now' | 'late';

interface ExpectedResult {
  readonly term: Term;
  readonly urgency: Urgency;
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (error: LostError) => void;
}

export interface ExpectedCommand {
  /** Stays pending if the command is never committed, or reaches this node as part of a snapshot. */
  readonly result: Promise<CommandResult>;
  /** Must be called when the caller stops waiting. */
  readonly cancel: () => void;
}

interface ExpectedRead {
  /** The index that the state must reach. Null until `readConfirmed` sets it. */
  index: LogIndex | null;
  readonly resolve: (served: boolean) => void;
}

export class PendingWork {
  readonly #results = new Map<LogIndex, ExpectedResult>();
  readonly #commands = new Map<string, (result: CommandResult) => void>();
  readonly #reads = new Map<string, ExpectedRead>();
  readonly #dependencies: StoreDependencies;
  /**
   * Distinguishes the reads of this process from those of an earlier run, whose responses may still arrive.
   */
  readonly #readPrefix: string;
  #lastRead = 0;

  constructor(dependencies: StoreDependencies) {
    this.#dependencies = dependencies;
    this.#readPrefix = Math.floor(dependencies.random() * 2 ** 48).toString(16);
  }

  /** Whether results are expected, but all of them may be late, and nobody waits for anything else. */
  get mayBeLate(): boolean {
    if (this.#commands.size > 0 || this.#reads.size > 0) return false;
    for (const { urgency } of this.#results.values()) if (urgency === 'now') return false;
    return this.#results.size > 0;
  }

  /**
   * Resolves with the result of the entry at `index`, if that entry still has this `term` when it is applied.
   * Otherwise rejects with `LostError`.
   */
  expectResult(index: LogIndex, term: Term, urgency: Urgency = 'now'): Promise<CommandResult> {
    this.#results.get(index)?.reject(new LostError('another entry took its place'));
    return new Promise((resolve, reject) => this.#results.set(index, { term, urgency, resolve, reject }));
  }

  /**
   * Waits until this node applies a command that another node proposes, at whatever index. The result is the
   * same as the leader's, because the state machine is deterministic.
   * @param data an encoded command
   */
  expectCommand(data: Uint8Array): ExpectedCommand {
    const name = nameOfCommand(data);
    const { promise, resolve } = Promise.withResolvers<CommandResult>();
    this.#commands.set(name, resolve);
    return { result: promise, cancel: () => void this.#commands.delete(name) };
  }

  /**
   * Registers a read. `done` resolves with true when the state is new enough for the read. It resolves with
   * false if that takes too long.
   */
  expectRead(timeoutMilliseconds: number): { readonly context: string; readonly done: Promise<boolean> } {
    this.#lastRead += 1;
    const context = `${this.#readPrefix}-${this.#lastRead}`;
    const done = new Promise<boolean>((resolve) => {
      const giveUp = (): void => this.readConfirmed(context, null);
      const cancel = this.#dependencies.clock.after(timeoutMilliseconds, giveUp);
      const settle = (served: boolean): void => {
        cancel();
        resolve(served);
      };
      this.#reads.set(context, { index: null, resolve: settle });
    });
    return { context, done };
  }

  readConfirmed(context: string, index: LogIndex | null): void {
    const read = this.#reads.get(context);
    if (!read) return;
    read.index = index;
    if (index !== null) return;
    this.#reads.delete(context);
    read.resolve(false);
  }

  /**
   * Called when the state has reached the index `applied`. Resolves the reads that wait for this index or a
   * lower one.
   */
  servable(applied: LogIndex): void {
    for (const [context, read] of this.#reads) {
      if (read.index === null || read.index > applied) continue;
      this.#reads.delete(context);
      read.resolve(true);
    }
  }

  /**
   * Resolves the proposals of the applied entries. Rejects a proposal if an entry of another term took its
   * place. Also rejects a proposal whose entry was applied as part of a snapshot, because the result is then
   * unknown.
   */
  applied(index: LogIndex, results: ReadonlyMap<LogIndex, CommandResult>, entries: readonly Entry[]): void {
    const terms = new Map(entries.map((entry) => [entry.index, entry.term]));
    for (const [at, expected] of this.#results) {
      if (at > index) continue;
      this.#results.delete(at);
      const result = results.get(at);
      if (result && terms.get(at) === expected.term) expected.resolve(result);
      else expected.reject(new LostError('another entry took its place'));
    }
    if (this.#commands.size > 0) this.#resolveCommands(results, entries);
    this.servable(index);
  }

  #resolveCommands(results: ReadonlyMap<LogIndex, CommandResult>, entries: readonly Entry[]): void {
    for (const { index, data } of entries) {
      const result = results.get(index);
      if (result !== undefined) this.#commands.get(nameOfCommand(data))?.(result);
    }
  }

  failAll(): void {
    for (const { reject } of this.#results.values()) reject(new LostError('the node stops'));
    for (const { resolve } of this.#reads.values()) resolve(false);
    this.#results.clear();
    this.#reads.clear();
  }
}
