/**
 * Lets a single write through while the space alarm is active. The caller uses this only for writes that add
 * almost no data. Three log entries disarm the alarm, apply the write and raise the alarm again. They are
 * consecutive, so no other write can come between them.
 */
import type { ProposalOutcome } from '../raft/types.ts';
import { Commands } from './commands-in-flight.ts';
import { encodeBody } from './state-machine/command-codec.ts';
import type { CommandBody, CommandResult } from './state-machine/commands.ts';

export interface AlarmPauseParts {
  readonly member: string;
  readonly random: () => number;
  readonly propose: (command: Uint8Array) => ProposalOutcome;
  /**
   * The result of an accepted proposal; null if the proposal was not accepted. Rejects if an entry of another
   * leader has replaced the proposed one.
   */
  readonly resultOf: (outcome: ProposalOutcome) => Promise<CommandResult> | null;
}

export class AlarmPause {
  readonly #parts: AlarmPauseParts;
  readonly #commands: Commands;

  constructor(parts: AlarmPauseParts) {
    this.#parts = parts;
    this.#commands = new Commands(parts.random);
  }

  /** Proposes a command between the entries that disarm the alarm and raise it again. */
  proposeBetween(command: Uint8Array): ProposalOutcome {
    this.#propose({ kind: 'disarm', alarm: 'noSpace' });
    const outcome = this.#parts.propose(command);
    // If this entry is lost because another node becomes leader, that node raises the alarm again.
    this.#propose({ kind: 'raiseAlarm', member: this.#parts.member, alarm: 'noSpace' });
    return outcome;
  }

  #propose(body: CommandBody): void {
    const { propose, resultOf } = this.#parts;
    const { data, end } = this.#commands.begin(encodeBody(body));
    const result = resultOf(propose(data));
    if (result === null) end(null);
    else
      result.then(end, () => {
        end(null);
      });
  }
}
