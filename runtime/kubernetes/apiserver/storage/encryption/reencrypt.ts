/**
 * Encrypts stored values with the current key: those that are not encrypted, and those with an older key. A
 * value is written only if nobody has changed it meanwhile, so two nodes can do this at the same time.
 */
import { after, type KeyValue, prefixEnd } from '../../../../datastore/state-machine/model.ts';
import type { Store } from '../../../../datastore/store.ts';
import { SealedValueError, type ValueCipher } from './value-cipher.ts';

export interface Reencrypted {
  /** The number of values that were written. */
  readonly written: number;
  /** The number of values that others changed meanwhile. They must be checked again. */
  readonly missed: number;
  /**
   * The number of values that cannot be decrypted, for example because this node does not know their key.
   * They are not changed.
   */
  readonly unreadable: number;
}

const itemsAtATime = 100;

/**
 * Rejects with `StoreError`. Ends early when `signal` aborts.
 * @param store the underlying store, with encrypted values
 * @param prefixes each ends with a slash
 */
export async function reencrypt(
  store: Store,
  prefixes: readonly string[],
  cipher: ValueCipher,
  signal: AbortSignal,
): Promise<Reencrypted> {
  const done = { written: 0, missed: 0, unreadable: 0 };
  for (const prefix of prefixes) {
    let key: Uint8Array = Buffer.from(prefix);
    const end = prefixEnd(key);
    for (let more = true; more && !signal.aborted;) {
      const page = await store.range({ key, end, limit: itemsAtATime });
      for (const item of page.items) {
        if (!signal.aborted && !cipher.isCurrent(item.value)) done[await renew(store, item, cipher)] += 1;
      }
      const last = page.items.at(-1);
      more = page.more && last !== undefined;
      if (last !== undefined) key = after(last.key);
    }
  }
  return done;
}

async function renew(store: Store, item: KeyValue, cipher: ValueCipher): Promise<keyof Reencrypted> {
  const { key, lease, modifyRevision } = item;
  try {
    const value = cipher.seal(key, cipher.open(key, item.value));
    const { succeeded } = await store.transact({
      compare: [{ key, target: 'modifyRevision', is: modifyRevision }],
      success: [{ operation: 'put', key, value, lease }],
    });
    return succeeded ? 'written' : 'missed';
  } catch (error) {
    if (error instanceof SealedValueError) return 'unreadable';
    throw error;
  }
}
