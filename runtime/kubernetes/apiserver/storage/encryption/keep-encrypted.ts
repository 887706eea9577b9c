/**
 * Keeps all stored values encrypted with the current key. A check finds the values that are not yet encrypted
 * with this key, and encrypts them. The check runs soon after a key change, and then once an hour. Only one
 * node at a time does this.
 */

import { realClock } from '../../../../base/clock.ts';
import { monotonicNow } from '../../../../base/host/time.ts';
import { repeat } from '../../../../base/repeat.ts';
import type { Store } from '../../../../datastore/store.ts';
import { cipherInForce } from './encrypting-store.ts';
import { type Reencrypted, reencrypt } from './reencrypt.ts';
import type { EncryptionKey } from './value-cipher.ts';

export interface KeepEncryptedOptions {
  /** The underlying store, with encrypted values. */
  readonly store: Store;
  readonly prefixes: readonly string[];
  readonly keys: () => readonly EncryptionKey[];
  /** Whether this node should do the work now. */
  readonly isOurTurn: () => boolean;
  /**
   * Called after a check that has re-encrypted values, or has found values that cannot be decrypted. `key` is
   * the id of the current key.
   */
  readonly onDone: (done: Reencrypted, key: string) => void;
}

const pollMilliseconds = 5_000;
/**
 * The time until the next check if the key is new, or if the last check found values to encrypt. The delay is
 * short because other nodes learn of a new key some seconds later, and keep writing with the old key until
 * then.
 */
const againMilliseconds = 30_000;
/** The time until the next check if the key is not new, and the last check found no values to encrypt. */
const calmMilliseconds = 3_600_000;

/** @returns a function that stops the work, and resolves when it has stopped */
export function keepEncrypted(options: KeepEncryptedOptions): () => Promise<void> {
  const { store, prefixes, isOurTurn, onDone } = options;
  const closed = new AbortController();
  const cipher = cipherInForce(options.keys);
  let last: { readonly key: string; readonly dueMilliseconds: number } | null = null;
  const look = async (): Promise<void> => {
    const now = cipher();
    const isNew = last?.key !== now.current;
    if (!isOurTurn() || (!isNew && monotonicNow() < (last?.dueMilliseconds ?? 0))) return;
    const done = await reencrypt(store, prefixes, now, closed.signal);
    if (done.written + done.unreadable > 0) onDone(done, now.current);
    const isCalm = !isNew && done.written + done.missed === 0;
    last = {
      key: now.current,
      dueMilliseconds: monotonicNow() + (isCalm ? calmMilliseconds : againMilliseconds),
    };
  };
  // If the store does not answer, the next round tries again.
  const ended = repeat({ clock: realClock, signal: closed.signal, everyMilliseconds: pollMilliseconds }, () =>
    look().catch(() => {}),
  );
  return async () => {
    closed.abort();
    await ended;
  };
}
