/**
 * The changes of the newest revisions, in memory. Watches usually ask for a change just after it was applied,
 * so this cache saves them a query of the database.
 */
import type { Change } from './model.ts';

/** If either limit is exceeded, all cached changes are dropped. Watches then read them from the database. */
const [maxChanges, maxBytes] = [256, 256 * 1024];

export class RecentChanges {
  #changes: Change[] = [];
  #bytes = 0;
  /** All changes of this revision and of later ones are kept. Null before the first change. */
  #since: number | null = null;

  /** Must be called with every change, in order. */
  add(change: Change): void {
    const { modifyRevision } = change;
    const isFull = this.#changes.length >= maxChanges || this.#bytes + change.value.length > maxBytes;
    if (isFull) {
      const isFirstOfRevision = this.#changes.at(-1)?.modifyRevision !== modifyRevision;
      const since =
        isFirstOfRevision && change.value.length <= maxBytes ? modifyRevision : modifyRevision + 1;
      this.#since = Math.max(this.#since ?? 0, since);
      this.#changes = [];
      this.#bytes = 0;
    }
    this.#since ??= modifyRevision;
    if (modifyRevision < this.#since) return;
    this.#changes.push(change);
    this.#bytes += change.value.length;
  }

  /** Must be called after the database was rolled back. */
  clear(): void {
    this.#changes = [];
    this.#bytes = 0;
    this.#since = null;
  }

  /** The changes of these revisions, including the last. Null if some of them are not kept. */
  between(from: number, through: number): readonly Change[] | null {
    if (this.#since === null || from < this.#since) return null;
    const start = this.#changes.findLastIndex(({ modifyRevision }) => modifyRevision < from) + 1;
    const end = this.#changes.findLastIndex(({ modifyRevision }) => modifyRevision <= through) + 1;
    return this.#changes.slice(start, end);
  }
}
