/**
 * The second half of compaction: removes versions that no read can reach any more. It works in small steps,
 * so that it does not block other work. Each replica can do this at its own pace, because the removal does
 * not change the result of any read.
 */
import type { StateView } from './reading.ts';
import { firstId, revisionOf, type Writer } from './tables.ts';

export class Sweeper {
  readonly #view: StateView;
  readonly #next;
  readonly #removeOlder;
  readonly #remove;
  readonly #setMeta;
  /** The id of the last change that was swept. Null: start at `sweptRevision`. */
  #at: number | null = null;

  constructor(writer: Writer, view: StateView) {
    this.#view = view;
    this.#next = writer.prepare<[number, number, number], { id: number; key: Uint8Array; deletion: 0 | 1 }>(
      'SELECT id, key, value IS NULL AS deletion FROM revisions WHERE id > ? AND id < ? ORDER BY id LIMIT ?',
    );
    this.#removeOlder = writer.prepare('DELETE FROM revisions WHERE key = ? AND id < ?');
    this.#remove = writer.prepare('DELETE FROM revisions WHERE id = ?');
    this.#setMeta = writer.prepare("INSERT OR REPLACE INTO meta (name, value) VALUES ('sweptRevision', ?)");
  }

  /** Whether changes up to the compacted revision are still to be processed. */
  get isDue(): boolean {
    return this.#view.number('sweptRevision') < this.#view.number('compactedRevision');
  }

  /**
   * Processes the next changes up to the compacted revision, but not more than `most`. Must run in a
   * transaction.
   */
  step(most: number): void {
    const compacted = this.#view.number('compactedRevision');
    // Start at the last swept revision itself: its deletions were kept, because a watch could start there.
    const from = this.#at ?? firstId(this.#view.number('sweptRevision')) - 1;
    const rows = this.#next.all(from, firstId(compacted + 1), most);
    for (const { id, key, deletion } of rows) {
      // This version replaces all earlier versions of the key, so remove them.
      this.#removeOlder.run(key, id);
      if (deletion && id < firstId(compacted)) this.#remove.run(id);
      this.#at = id;
    }
    if (rows.length < most) {
      this.#setMeta.run(compacted);
      this.#at = null;
    } else if (this.#at !== null) {
      this.#setMeta.run(revisionOf(this.#at) - 1);
    }
  }

  reload(): void {
    this.#at = null;
  }
}
