/** Writes plans to the kernel's table, and remembers its content. Await each call before the next one. */
import { HelperError } from '../../../base/helper.ts';
import type { WriteRules } from '../kept-tables.ts';
import { changesText, deletion, type Ruleset, table } from './ruleset.ts';

export class PolicyTable {
  readonly #send: WriteRules;
  /** Null if the content is unknown. */
  #written: Ruleset | null = null;

  constructor(send: WriteRules) {
    this.#send = send;
  }

  get hasRules(): boolean {
    return this.#written?.chains.size !== 0;
  }

  /** If this rejects, the previous rules stay in force. */
  async write(next: Ruleset): Promise<void> {
    const input = changesText(this.#written, next);
    if (input === '') return;
    this.#written = null;
    const tables = next.chains.size === 0 ? [] : [table];
    await this.#send(input, tables).catch((error: unknown) => {
      if (!(error instanceof HelperError) || error.code !== 'EIO') throw error;
      // Another program or version has changed the table.
      return this.#send(deletion + changesText(null, next), tables);
    });
    this.#written = next;
  }

  /** Makes the next `write` write everything. */
  forget(): void {
    this.#written = null;
  }
}
