/**
 * Commands that have no result yet. `Commands` gives each of this node's commands a session and a sequence
 * number. A command is therefore applied only once, even if it is proposed several times. `Proposals` keeps
 * the results of commands that this leader has proposed, so that a repeated request waits for the first
 * proposal.
 */
import type { Term } from '../raft/types.ts';
import { joinCommand, nameOfCommand } from './state-machine/command-codec.ts';
import type { CommandResult } from './state-machine/commands.ts';
import { StoreError } from './store.ts';

/**
 * A write was submitted, but its result did not arrive in time. The write may still be carried out, so
 * clients must not simply repeat it. After any other 'unavailable' error, repeating is safe.
 */
export class OutcomeUnknownError extends StoreError {
  constructor(message: string) {
    super('unavailable', message);
  }
}

const sessionLimit = 2 ** 48;

interface Session {
  readonly id: number;
  sequence: number;
  /** Whether the replicas have applied a command of this session. */
  known: boolean;
  /** Sequence numbers of commands without a result, oldest first. */
  readonly unanswered: Set<number>;
}

export class Commands {
  readonly #random: () => number;
  #session: Session;

  constructor(random: () => number) {
    this.#random = random;
    this.#session = this.#open();
  }

  /**
   * Adds a session and a sequence number to an encoded body. Propose `data` until there is a result. Then
   * call `end` with the result, or with null if nobody waits for it any more. The command also acknowledges
   * all commands before the oldest one without a result, so that the replicas can forget their results.
   * Nothing is acknowledged before the first result of a session. The reason is that the replicas may not
   * know the session yet, and they refuse a command that carries acknowledgements for an unknown session.
   */
  begin(body: Uint8Array): {
    readonly data: Uint8Array;
    readonly end: (result: CommandResult | null) => void;
  } {
    const session = this.#session;
    session.sequence += 1;
    const { sequence, unanswered } = session;
    unanswered.add(sequence);
    // A Set keeps insertion order, so the first element is the oldest.
    const [oldest = sequence] = unanswered;
    const acknowledged = session.known ? oldest : 1;
    const data = joinCommand({ session: session.id, sequence, acknowledged }, body);
    return { data, end: (result) => this.#end(session, sequence, result) };
  }

  #end(session: Session, sequence: number, result: CommandResult | null): void {
    session.unanswered.delete(sequence);
    if (result === null) return;
    const hasExpired = result.kind === 'refused' && result.code === 'sessionExpired';
    if (!hasExpired) session.known = true;
    // Start a new session, because the replicas would refuse all other commands of the expired one too.
    else if (session === this.#session) this.#session = this.#open();
  }

  #open(): Session {
    const id = 1 + Math.floor(this.#random() * (sessionLimit - 1));
    return { id, sequence: 0, known: false, unanswered: new Set() };
  }
}

/**
 * Proposals of this leader that have no result yet. Proposing them again would only give a slow disk more to
 * write.
 */
export class Proposals {
  readonly #pending = new Map<string, { readonly term: Term; readonly result: Promise<CommandResult> }>();

  /**
   * Proposes the command and returns its result. If the same command is already pending in this term, returns
   * the result of that proposal instead. Returns null if the command was not accepted.
   * @param data an encoded command
   */
  join(
    data: Uint8Array,
    term: Term,
    propose: () => Promise<CommandResult> | null,
  ): Promise<CommandResult> | null {
    const name = nameOfCommand(data);
    const known = this.#pending.get(name);
    // In a later term, propose the command again: its entry may have been removed from the log without
    // notice.
    if (known?.term === term) return known.result;
    const result = propose();
    if (result === null) return null;
    const pending = { term, result };
    this.#pending.set(name, pending);
    const forget = (): void => {
      if (this.#pending.get(name) === pending) this.#pending.delete(name);
    };
    result.then(forget, forget);
    return result;
  }
}
