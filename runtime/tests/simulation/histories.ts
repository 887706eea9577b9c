/** Records the operations of the clients and their results, in order. The checkers read this history. */
import type { Operation, OperationAction } from '../checkers/linearizability.ts';

export class History {
  readonly operations: Operation[] = [];
  #moment = 0;

  /**
   * Returns the time of a new event. The time is the next value of a counter, so no two events have the same
   * time.
   */
  moment(): number {
    this.#moment += 1;
    return this.#moment;
  }

  /** Notes the start of an operation. The operation is added to `operations` when its end is recorded. */
  begin(client: string, key: string, action: OperationAction): OpenOperation {
    return new OpenOperation(this, client, key, action);
  }

  add(operation: Operation): void {
    this.operations.push(operation);
  }
}

export class OpenOperation {
  readonly #history: History;
  readonly key: string;
  readonly #facts: Pick<Operation, 'client' | 'key' | 'action' | 'invokedAt'>;
  #ended = false;

  constructor(history: History, client: string, key: string, action: OperationAction) {
    this.#history = history;
    this.key = key;
    this.#facts = { client, key, action, invokedAt: history.moment() };
  }

  /**
   * Records the result: the value for `get`, null for `put`, whether `compareAndSet` succeeded, or whether
   * `delete` found a value.
   */
  succeeded(result: Operation['result']): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#history.add({ ...this.#facts, returnedAt: this.#history.moment(), result });
  }

  /**
   * Records an unknown outcome: the operation may have taken effect, may still take effect, or may never take
   * effect. A read without a result is dropped.
   */
  unknown(): void {
    if (this.#ended) return;
    this.#ended = true;
    if (this.#facts.action.kind !== 'get')
      this.#history.add({ ...this.#facts, returnedAt: null, result: null });
  }
}
