/**
 * Holds the elements that the kernel's nftables sets and maps must have. Several owners may want the same
 * element, for example a Service and a pod with the same node port. In that case, the owner whose name sorts
 * first decides the value. `takeChanges` returns only the differences, so a changed endpoint updates only a
 * few elements. Pure.
 */
import type { Elements } from './service-elements.ts';

interface WantedValue {
  readonly owner: string;
  readonly value: string;
}

export interface ElementChanges {
  /**
   * Elements to delete from the kernel's sets. A changed element is deleted, and then added with its new
   * value.
   */
  readonly removed: readonly string[];
  readonly added: Elements;
}

export class ElementTable {
  /** For each element, the values that its owners want, sorted by owner. The first value is used. */
  readonly #options = new Map<string, readonly WantedValue[]>();
  readonly #byOwner = new Map<string, Elements>();
  /**
   * For each changed element, the old value that is still in the kernel. Null if the kernel does not have the
   * element.
   */
  readonly #before = new Map<string, string | null>();

  /** Replaces all elements of this owner. */
  put(owner: string, elements: Elements): void {
    const before = this.#byOwner.get(owner) ?? new Map<string, string>();
    for (const element of before.keys()) if (!elements.has(element)) this.#wanted(element, owner, null);
    for (const [element, value] of elements)
      if (before.get(element) !== value) this.#wanted(element, owner, value);
    if (elements.size === 0) this.#byOwner.delete(owner);
    else this.#byOwner.set(owner, elements);
  }

  /** Returns the differences since the last call of this method or of `takeAll`. */
  takeChanges(): ElementChanges {
    const removed: string[] = [];
    const added = new Map<string, string>();
    for (const [element, before] of this.#before) {
      const now = this.#valueOf(element);
      if (now === before) continue;
      if (before !== null) removed.push(element);
      if (now !== null) added.set(element, now);
    }
    this.#before.clear();
    return { removed, added };
  }

  takeAll(): Elements {
    this.#before.clear();
    return new Map([...this.#options].map(([element, [first]]) => [element, first?.value ?? '']));
  }

  #wanted(element: string, owner: string, value: string | null): void {
    const before = this.#valueOf(element);
    const others = (this.#options.get(element) ?? []).filter((wanted) => wanted.owner !== owner);
    const options = value === null ? others : [...others, { owner, value }];
    if (options.length > 1) options.sort((one, other) => (one.owner < other.owner ? -1 : 1));
    if (options.length === 0) this.#options.delete(element);
    else this.#options.set(element, options);
    if (!this.#before.has(element)) this.#before.set(element, before);
  }

  #valueOf(element: string): string | null {
    return this.#options.get(element)?.[0]?.value ?? null;
  }
}
