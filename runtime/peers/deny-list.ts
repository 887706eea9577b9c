/**
 * The nodes that were removed from the cluster. Their certificates still come from its CA, so every new
 * connection is checked against this list. When a node is added to the list, the listeners close its open
 * connections.
 */
import type { NodeId } from '../raft/types.ts';

export class DenyList {
  readonly #ids: Set<NodeId>;
  readonly #listeners: ((id: NodeId) => void)[] = [];

  constructor(ids: readonly NodeId[] = []) {
    this.#ids = new Set(ids);
  }

  get ids(): readonly NodeId[] {
    return [...this.#ids].sort();
  }

  has(id: NodeId): boolean {
    return this.#ids.has(id);
  }

  /**
   * Adds nodes permanently: a removed machine can only return with a new key.
   * @returns whether any of the nodes is new to the list
   */
  add(ids: readonly NodeId[]): boolean {
    const added = ids.filter((id) => !this.#ids.has(id));
    for (const id of added) {
      this.#ids.add(id);
      for (const listener of this.#listeners) listener(id);
    }
    return added.length > 0;
  }

  /** Calls the listener for every node that is added from now on. */
  onAdded(listener: (id: NodeId) => void): void {
    this.#listeners.push(listener);
  }
}
