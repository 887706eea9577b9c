/**
 * Checks whether a history of a key-value store is linearizable, with the search algorithm by Wing and Gong
 * as improved by Lowe ("Testing for linearizability", 2017). Each key is checked separately, which is correct
 * because linearizability is local (Herlihy and Wing).
 */

export type OperationAction =
  | { readonly kind: 'put'; readonly value: string }
  | { readonly kind: 'get' }
  | { readonly kind: 'delete' }
  /** Puts `value` if the current value is `expected`. If `expected` is null, the key must have no value. */
  | { readonly kind: 'compareAndSet'; readonly expected: string | null; readonly value: string };

export interface Operation {
  readonly client: string;
  readonly key: string;
  readonly action: OperationAction;
  /** The times of all operations in a history come from the same clock. */
  readonly invokedAt: number;
  /** Null if the outcome is unknown: the operation may take effect at any time after its start, or never. */
  readonly returnedAt: number | null;
  /**
   * For `get`, the value or null. For `delete`, whether there was a value. For `compareAndSet`, whether the
   * value was put. For `put`, null.
   */
  readonly result: string | boolean | null;
}

export type LinearizabilityResult =
  | { readonly kind: 'linearizable' }
  | { readonly kind: 'violated'; readonly key: string; readonly operations: readonly Operation[] }
  /**
   * The search was abandoned after `maxStates` states. This happens if too many operations are concurrent,
   * for example because their outcomes are unknown.
   */
  | { readonly kind: 'undecided'; readonly key: string };

const maxStates = 500_000;

export function checkLinearizable(history: readonly Operation[]): LinearizabilityResult {
  const keys = [...new Set(history.map(({ key }) => key))].sort();
  for (const key of keys) {
    const operations = sorted(history.filter((each) => each.key === key));
    const outcome = search(operations);
    if (outcome === 'violated') return { kind: 'violated', key, operations };
    if (outcome === 'undecided') return { kind: 'undecided', key };
  }
  return { kind: 'linearizable' };
}

/**
 * Returns the value after the operation. Undefined if the operation's recorded result is impossible when the
 * key has `value`.
 */
export function apply(value: string | null, operation: Operation): string | null | undefined {
  const { action, result, returnedAt } = operation;
  const isKnown = returnedAt !== null;
  switch (action.kind) {
    case 'put':
      return action.value;
    case 'get':
      return isKnown && result !== value ? undefined : value;
    case 'delete':
      return isKnown && result !== (value !== null) ? undefined : null;
    case 'compareAndSet': {
      const holds = value === action.expected;
      if (isKnown && result !== holds) return undefined;
      return holds ? action.value : value;
    }
  }
}

/** An element in the list of calls and returns, which is sorted by time. */
interface Moment {
  readonly operation: number;
  /** The return that belongs to a call; null for a return. */
  readonly match: Moment | null;
  previous: Moment | null;
  next: Moment | null;
}

interface Choice {
  readonly call: Moment;
  readonly before: string | null;
}

function search(operations: readonly Operation[]): 'linearizable' | 'violated' | 'undecided' {
  const head = makeList(operations);
  const done = new DoneSet(operations.length);
  const seen = new Set<string>();
  const choices: Choice[] = [];
  let value: string | null = null;
  let at = head.next;
  // Do not count operations with an unknown outcome. The search may end without them, because they may never
  // have happened.
  let returnsLeft = operations.filter(({ returnedAt }) => returnedAt !== null).length;
  while (returnsLeft > 0) {
    if (at?.match != null) {
      const call: Moment = at;
      const after = apply(value, operations[call.operation]!);
      if (after !== undefined && isNew(seen, done, call.operation, after)) {
        if (seen.size > maxStates) return 'undecided';
        choices.push({ call, before: value });
        value = after;
        done.add(call.operation);
        if (operations[call.operation]!.returnedAt !== null) returnsLeft -= 1;
        lift(call);
        at = head.next;
      } else {
        at = call.next;
      }
      continue;
    }
    // `at` is the end of the list, or the return of an operation that is not linearized yet. Either way, the
    // last choice was wrong, so undo it.
    const last = choices.pop();
    if (last === undefined) return 'violated';
    value = last.before;
    done.remove(last.call.operation);
    if (operations[last.call.operation]!.returnedAt !== null) returnsLeft += 1;
    unlift(last.call);
    at = last.call.next;
  }
  return 'linearizable';
}

/**
 * Returns false if the search has already visited this state: the same `value`, with the same linearized
 * operations (`done` plus `operation`). Otherwise remembers the state.
 */
function isNew(seen: Set<string>, done: DoneSet, operation: number, value: string | null): boolean {
  done.add(operation);
  const key = `${done.key()} ${value === null ? '-' : `=${value}`}`;
  done.remove(operation);
  if (seen.has(key)) return false;
  seen.add(key);
  return true;
}

function makeList(operations: readonly Operation[]): Moment {
  const times: { readonly at: number; readonly moment: Moment }[] = [];
  for (const [operation, { invokedAt, returnedAt }] of operations.entries()) {
    const back: Moment = { operation, match: null, previous: null, next: null };
    times.push({ at: invokedAt, moment: { operation, match: back, previous: null, next: null } });
    times.push({ at: returnedAt ?? Number.POSITIVE_INFINITY, moment: back });
  }
  // At equal times, sort calls before returns. The operations then count as concurrent, so either may have
  // taken effect first.
  times.sort((one, other) => {
    if (one.at !== other.at) return one.at < other.at ? -1 : 1;
    return (one.moment.match === null ? 1 : 0) - (other.moment.match === null ? 1 : 0);
  });
  const head: Moment = { operation: -1, match: null, previous: null, next: null };
  let last = head;
  for (const { moment } of times) {
    last.next = moment;
    moment.previous = last;
    last = moment;
  }
  return head;
}

function lift(call: Moment): void {
  for (const moment of [call, call.match!]) {
    if (moment.previous !== null) moment.previous.next = moment.next;
    if (moment.next !== null) moment.next.previous = moment.previous;
  }
}

function unlift(call: Moment): void {
  for (const moment of [call.match!, call]) {
    if (moment.previous !== null) moment.previous.next = moment;
    if (moment.next !== null) moment.next.previous = moment;
  }
}

/**
 * The set of operations that are already linearized. Each operation has one bit in an array of 32-bit words.
 * `key` encodes the set compactly: it counts the leading words whose bits are all set, and lists the
 * remaining words, without trailing zero words.
 */
class DoneSet {
  readonly #words: Uint32Array;

  constructor(size: number) {
    this.#words = new Uint32Array(Math.ceil(size / 32));
  }

  add(operation: number): void {
    this.#words[operation >> 5]! |= 1 << (operation & 31);
  }

  remove(operation: number): void {
    this.#words[operation >> 5]! &= ~(1 << (operation & 31));
  }

  key(): string {
    let full = 0;
    while (this.#words[full] === 0xffffffff) full += 1;
    let end = this.#words.length;
    while (end > full && this.#words[end - 1] === 0) end -= 1;
    return `${full}:${this.#words.subarray(full, end).join()}`;
  }
}

function sorted(operations: readonly Operation[]): Operation[] {
  return operations.toSorted((one, other) => one.invokedAt - other.invokedAt);
}

/** Formats a history as text, with one operation per line. */
export function describeHistory(operations: readonly Operation[]): string {
  return operations
    .map(({ client, key, action, invokedAt, returnedAt, result }) => {
      const about = Object.entries(action)
        .filter(([name]) => name !== 'kind')
        .map(([name, value]) => ` ${name}=${value}`)
        .join('');
      return `${invokedAt}-${returnedAt ?? '?'} ${client} ${action.kind} ${key}${about} -> ${result}`;
    })
    .join('\n');
}
