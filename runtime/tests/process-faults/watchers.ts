/**
 * Watches all keys through one node. After a failure of the node or the connection, the watch continues where
 * it was interrupted.
 */
import { connectAdmin } from '../../admin/client.ts';
import type { AgentProcess } from './agent-process.ts';
import type { CompactedRange, WatchEvent } from './history.ts';

const retryMilliseconds = 200;

export class Watcher {
  readonly events: WatchEvent[] = [];
  /** Revisions that this watch could not read any more, because their history was compacted. */
  readonly compacted: CompactedRange[] = [];
  readonly name: string;
  readonly #node: AgentProcess;
  #close: (() => void) | null = null;
  #closed = false;

  constructor(node: AgentProcess) {
    this.#node = node;
    this.name = `the watch on node ${node.index}`;
    void this.#follow();
  }

  close(): void {
    this.#closed = true;
    this.#close?.();
  }

  async #follow(): Promise<void> {
    let revision = 1;
    while (!this.#closed) {
      try {
        const client = await connectAdmin(this.#node.socket);
        this.#close = () => client.close();
        // Read the last revision again, because some of its events may be missing. This is not necessary
        // after a compaction, because `revision` is then newer than all events.
        if ((this.events.at(-1)?.revision ?? 0) >= revision) revision = this.#forgetLast();
        const onEvent = (event: unknown): void => void this.events.push(event as WatchEvent);
        const params = { key: '', prefix: true, revision };
        await client.request('kv.watch', params, { timeoutMilliseconds: 0, onEvent });
      } catch (error) {
        // If the disk is nearly full, history is compacted at once. The watch then continues with the oldest
        // revision that is left. After other errors, it continues where it was interrupted.
        const oldest = Number(/the oldest that can be watched is (\d+)/.exec(String(error))?.[1] ?? 0);
        if (oldest > revision) {
          this.compacted.push({ from: revision, through: oldest - 1 });
          revision = oldest;
        }
      }
      this.#close?.();
      await new Promise((resolve) => setTimeout(resolve, retryMilliseconds));
    }
  }

  /**
   * Drops the events of the last revision, because other events of that revision may be missing.
   * @returns the revision from which to watch again
   */
  #forgetLast(): number {
    const last = this.events.at(-1)?.revision;
    while (last !== undefined && this.events.at(-1)?.revision === last) this.events.pop();
    return last ?? 1;
  }
}
