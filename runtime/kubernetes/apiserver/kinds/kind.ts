/**
 * Lets a strategy use the generated type of its kind, so that the compiler checks the names of fields. Pure.
 */
import type { FieldError } from '../../api/status.ts';
import type { Strategy, Writer } from '../handlers/served-kind.ts';

type Flags = Pick<
  Strategy,
  | 'name'
  | 'countsGenerations'
  | 'hasStatus'
  | 'needsVersion'
  | 'createsOnUpdate'
  | 'livesSeconds'
  | 'orphansDependents'
  | 'resets'
  | 'takesPlainFinalizers'
>;

/** Like `Strategy`, but with the type of the kind. */
interface KindStrategy<T> extends Flags {
  readonly setDefaults?: (object: T) => T;
  readonly addConstants?: (object: T) => T;
  readonly prepareCreate?: (object: T, sent: T) => T;
  readonly prepareUpdate?: (next: T, old: T) => T;
  readonly prepareStatusUpdate?: (next: T, old: T) => T;
  readonly stamp?: (next: T, old: T | null, writer: Writer) => T;
  readonly claimsOf?: (object: T) => readonly string[];
  readonly claimError?: (object: T, claim: string) => FieldError;
  readonly check?: (object: T) => readonly FieldError[];
  readonly checkCreate?: (object: T) => readonly FieldError[];
  readonly checkUpdate?: (next: T, old: T) => readonly FieldError[];
  readonly checkStatusUpdate?: (next: T, old: T) => readonly FieldError[];
  readonly warn?: (object: T, old: T | null) => readonly string[];
}

/**
 * Converts a strategy with the type of its kind to a `Strategy`. The cast is safe, because strategies get
 * normalized objects (see `ServedKind.normalize`), which have the type of their kind.
 */
export function kindStrategy<T>(strategy: KindStrategy<T>): Strategy {
  return strategy as unknown as Strategy;
}
