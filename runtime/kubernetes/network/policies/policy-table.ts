/** Writes plans to the kernel's table, and remembers its content. Await each call before the next one. */
import { type AskHelper, HelperError } from '../../../base/helper.ts';
import { changesText, deletion, type Ruleset, table } from './ruleset.ts';

export class PolicyTable {
  readonly #ask: AskHelper;
  /** Null if the content is unknown. */
  #written: Ruleset | null = null;

  constructor(ask: AskHelper) {
    this.#ask = ask;
  }

  get hasRules(): boolean {
    return this.#written?.chains.size !== 0;
  }

  /** If this rejects, the previous rules stay in force. */
  async write(next: Ruleset): Promise<void> {
    const input = changesText(this.#written, next);
    if (input === '') return;
    this.#written = null;
    await this.#ask({ operation: 'nft', input }).catch((error: unknown) => {
      if (!(error instanceof HelperError) || error.code !== 'EIO') throw error;
      // Another program or version has changed the table.
      return this.#ask({ operation: 'nft', input: deletion + changesText(null, next) });
    });
    this.#written = next;
  }

  /** The reload of a firewall may remove all tables. The next `write` then restores this one. */
  async isIntact(): Promise<boolean> {
    await this.#ask({ operation: 'nft', input: `list map ${table} ingress\n` }).catch(() => {
      this.#written = null;
    });
    return this.#written !== null;
  }
}
