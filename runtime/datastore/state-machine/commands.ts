/** The commands in the replicated log, their results, and the validation of client requests. */
import {
  after,
  type Comparison,
  type KeyRange,
  maxKeyBytes,
  maxOperations,
  maxRequestBytes,
  type Operation,
  type OperationResult,
  type RangeQuery,
} from './model.ts';

/**
 * Identifies one command permanently, so that a command that is proposed twice is applied only once. Each
 * start of a node begins a new session, in which the node numbers its commands. The node no longer waits for
 * commands with a sequence number below `acknowledged`, so their results can be forgotten.
 */
export interface CommandId {
  /** A random whole number below 2^48. */
  readonly session: number;
  readonly sequence: number;
  readonly acknowledged: number;
}

export type CommandBody =
  | {
      readonly kind: 'transaction';
      readonly compare: readonly Comparison[];
      readonly success: readonly Operation[];
      readonly failure: readonly Operation[];
    }
  | { readonly kind: 'compact'; readonly revision: number }
  | { readonly kind: 'grantLease'; readonly lease: number; readonly seconds: number }
  /**
   * `granted` is the log index at which the lease was granted, so that a later lease with the same id is not
   * revoked. If `granted` is 0, the lease with this id is revoked no matter when it was granted.
   */
  | { readonly kind: 'revokeLease'; readonly lease: number; readonly granted: number }
  | { readonly kind: 'raiseAlarm'; readonly member: string; readonly alarm: AlarmKind }
  | { readonly kind: 'disarm'; readonly alarm: AlarmKind };

export type Command = CommandId & { readonly body: CommandBody };
export type TransactionBody = Extract<CommandBody, { kind: 'transaction' }>;
export type AlarmKind = 'noSpace' | 'corrupt';

export type RefusalCode =
  | 'invalid'
  | 'compacted'
  | 'future'
  | 'keyNotFound'
  | 'leaseNotFound'
  | 'leaseExists'
  | 'noSpace'
  /** The session has expired, so it is unknown whether the command was applied. */
  | 'sessionExpired';

/**
 * The result of a command, which is the same on every replica. `revision` is the store's revision after the
 * command.
 */
export type CommandResult =
  | {
      readonly kind: 'transaction';
      readonly revision: number;
      readonly succeeded: boolean;
      readonly results: readonly OperationResult[];
    }
  | { readonly kind: 'done'; readonly revision: number }
  | {
      readonly kind: 'refused';
      readonly revision: number;
      readonly code: RefusalCode;
      readonly reason: string;
      /** With `compacted`: the oldest revision that is kept. With `future`: the newest revision. Else 0. */
      readonly at: number;
    };

/** etcd's maximum TTL of a lease, in seconds. */
export const maxLeaseSeconds = 9_000_000_000;
const maxNestingDepth = 8;

/** Returns why a request is invalid, or null. A request that is too large has its own code, as in etcd. */
export function findProblem(
  body: CommandBody,
): { readonly code: 'invalid' | 'tooLarge'; readonly text: string } | null {
  switch (body.kind) {
    case 'transaction':
      return findTransactionProblem(body);
    case 'compact':
      return invalidUnless(isWhole(body.revision), 'the revision must be a whole number');
    case 'grantLease': {
      const fits = isWhole(body.seconds) && body.seconds >= 1 && body.seconds <= maxLeaseSeconds;
      if (!isWhole(body.lease) || body.lease === 0)
        return invalid('the lease id must be a whole number from 1 on');
      return invalidUnless(fits, `the TTL of a lease must be 1 to ${maxLeaseSeconds} seconds`);
    }
    case 'revokeLease':
      return invalidUnless(isWhole(body.lease), 'the lease id must be a whole number');
    case 'raiseAlarm':
    case 'disarm':
      return null;
  }
}

function findTransactionProblem(body: TransactionBody): ReturnType<typeof findProblem> {
  const problem = findBranchProblem(body, 0);
  if (problem !== null) return problem;
  const bytes = sizeOfTransaction(body);
  if (bytes <= maxRequestBytes) return null;
  return {
    code: 'tooLarge',
    text: `the request has ${bytes} bytes; at most ${maxRequestBytes} are accepted`,
  };
}

type Branches = Pick<TransactionBody, 'compare' | 'success' | 'failure'>;

function findBranchProblem(branches: Branches, depth: number): ReturnType<typeof findProblem> {
  const { compare, success, failure } = branches;
  if (depth > maxNestingDepth) return invalid(`transactions are nested deeper than ${maxNestingDepth}`);
  if ([compare, success, failure].some((list) => list.length > maxOperations))
    return invalid(`at most ${maxOperations} comparisons and operations are accepted`);
  for (const each of compare) {
    const problem = findComparisonProblem(each);
    if (problem !== null) return problem;
  }
  for (const operations of [success, failure]) {
    for (const each of operations) {
      const problem = findOperationProblem(each, depth);
      if (problem !== null) return problem;
    }
    // A revision has at most one version of each key, so that a read of the revision is unambiguous.
    if (operations.length > 1 && collectChanges(operations) === null)
      return invalid('duplicate key given in txn request');
  }
  return null;
}

function findComparisonProblem(comparison: Comparison): ReturnType<typeof findProblem> {
  const problem = findRangeProblem(comparison);
  if (problem !== null) return problem;
  if (comparison.target === 'value') return null;
  // Negative numbers are allowed in comparisons.
  return invalidUnless(Number.isSafeInteger(comparison.is), 'a comparison needs a whole number');
}

function findOperationProblem(operation: Operation, depth: number): ReturnType<typeof findProblem> {
  switch (operation.operation) {
    case 'put':
      if (operation.keepValue && operation.value.length > 0) return invalid('value is provided');
      if (operation.keepLease && (operation.lease ?? 0) !== 0) return invalid('lease is provided');
      if (!isWhole(operation.lease ?? 0)) return invalid('the lease id must be a whole number');
      return findKeyProblem(operation.key);
    case 'delete':
      return findRangeProblem(operation);
    case 'range':
      return findQueryProblem(operation);
    case 'transaction':
      return findBranchProblem(operation, depth + 1);
  }
}

/** Validates a range query, also for reads that do not become commands. */
export function findQueryProblem(query: RangeQuery): ReturnType<typeof findProblem> {
  const {
    revision,
    limit,
    leastModifyRevision,
    mostModifyRevision,
    leastCreateRevision,
    mostCreateRevision,
  } = query;
  const numbers = [
    revision,
    limit,
    leastModifyRevision,
    mostModifyRevision,
    leastCreateRevision,
    mostCreateRevision,
  ];
  if (!numbers.every((number) => isWhole(number ?? 0)))
    return invalid('revisions and limits must be whole numbers');
  return findRangeProblem(query);
}

function findRangeProblem({ key, end }: KeyRange): ReturnType<typeof findProblem> {
  if (end !== undefined && end.length > maxKeyBytes + 1) return invalid('the end of the range is too long');
  return findKeyProblem(key);
}

function findKeyProblem(key: Uint8Array): ReturnType<typeof findProblem> {
  if (key.length === 0) return invalid('key is not provided');
  return invalidUnless(
    key.length <= maxKeyBytes,
    `the key has ${key.length} bytes; at most ${maxKeyBytes} are accepted`,
  );
}

function sizeOfTransaction({ compare, success, failure }: Branches): number {
  let bytes = 0;
  for (const each of compare) {
    bytes += each.key.length + (each.end?.length ?? 0) + (each.target === 'value' ? each.is.length : 8);
  }
  for (const operation of [...success, ...failure]) bytes += sizeOfOperation(operation);
  return bytes;
}

function sizeOfOperation(operation: Operation): number {
  if (operation.operation === 'transaction') return sizeOfTransaction(operation);
  const { key } = operation;
  return key.length + (operation.operation === 'put' ? operation.value.length : (operation.end?.length ?? 0));
}

interface Changes {
  /** The keys that are put. The map is indexed by each key's bytes as a latin1 string. */
  readonly puts: ReadonlyMap<string, Uint8Array>;
  readonly deletes: readonly KeyRange[];
}

/**
 * Collects the changes of a branch and of its nested transactions. Only one of the two branches of a nested
 * transaction runs, so both may change the same key.
 * @returns null if the branch may put a key twice, or both put and delete it.
 */
function collectChanges(operations: readonly Operation[]): Changes | null {
  const puts = new Map<string, Uint8Array>();
  const deletes: KeyRange[] = operations.filter(({ operation }) => operation === 'delete') as KeyRange[];
  const isTaken = (name: string, key: Uint8Array): boolean =>
    puts.has(name) || deletes.some((range) => contains(range, key));
  for (const each of operations) {
    if (each.operation !== 'transaction') continue;
    const [ifTrue, ifFalse] = [collectChanges(each.success), collectChanges(each.failure)];
    if (ifTrue === null || ifFalse === null) return null;
    const nested = new Map([...ifTrue.puts, ...ifFalse.puts]);
    const ranges = [...ifTrue.deletes, ...ifFalse.deletes];
    if ([...nested].some(([name, key]) => isTaken(name, key))) return null;
    if (ranges.some((range) => [...puts.values()].some((key) => contains(range, key)))) return null;
    for (const [name, key] of nested) puts.set(name, key);
    deletes.push(...ranges);
  }
  for (const each of operations) {
    if (each.operation !== 'put') continue;
    const name = Buffer.from(each.key).toString('latin1');
    if (isTaken(name, each.key)) return null;
    puts.set(name, each.key);
  }
  return { puts, deletes };
}

function contains({ key, end }: KeyRange, candidate: Uint8Array): boolean {
  return Buffer.compare(key, candidate) <= 0 && Buffer.compare(candidate, end ?? after(key)) < 0;
}

function isWhole(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

function invalid(text: string): { readonly code: 'invalid'; readonly text: string } {
  return { code: 'invalid', text };
}

function invalidUnless(holds: boolean, text: string): ReturnType<typeof findProblem> {
  return holds ? null : invalid(text);
}
