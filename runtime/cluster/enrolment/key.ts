/**
 * The cluster keeps the key that is derived from the enrolment secret, so that the machines can forget the
 * secret. The key is sealed in the datastore, where voters can open it. The leader sends it to the other
 * members. While enrolment is open, every member also keeps the key in a file. A member that loses its
 * membership because of damaged data can then enrol again.
 */

import * as z from 'zod';
import { readTextIfPresent, wipeFile, writeFileDurably } from '../../base/files/durable.ts';
import type { Log } from '../../base/logging/log.ts';
import { defineRecord } from '../../base/records/record.ts';
import { enrolmentKeyFile } from '../../config/member-file.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { Store } from '../../datastore/store.ts';
import { type SecretKeys, secretIdentity } from '../../peers/secret.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';
import type { SealingKeeper } from '../keys/sealing-key.ts';
import { keptEnrolmentKey } from './records.ts';

export interface EnrolmentKeeperOptions {
  readonly dataDirectory: string;
  readonly clusterName: string;
  /** The keys of the secret in this machine's configuration; null if it has none. */
  readonly configured: SecretKeys | null;
  readonly view: () => StateView;
  readonly store: Store;
  readonly sealing: Pick<SealingKeeper, 'key'>;
  /** Whether the secret admits machines, as far as this node knows. */
  readonly isOpen: () => boolean;
  /** Called when the cluster has the key, so this machine no longer needs the secret. May be called often. */
  readonly onKept: () => void;
  readonly log: Log;
}

export const enrolmentKeyRecord = defineRecord({
  title: 'the saved enrolment key',
  place: { file: 'enrolment-key.json' },
  version: 1,
  schema: z.object({ clusterName: z.string(), key: z.string().regex(/^[0-9a-f]{64}$/) }),
  empty: null,
  whenDamaged: 'useEmpty',
});

/** Reads the key from this machine's disk; null if there is none for this cluster name. */
export function loadEnrolmentKey(dataDirectory: string, clusterName: string): SecretKeys | null {
  const saved = enrolmentKeyRecord.decode(readTextIfPresent(enrolmentKeyFile(dataDirectory)));
  return saved?.clusterName === clusterName ? keysOf(clusterName, saved.key) : null;
}

export class EnrolmentKeeper {
  readonly #options: EnrolmentKeeperOptions;
  /** The keys on this machine's disk. */
  #remembered: SecretKeys | null;
  /** The keys that the leader has reported. */
  #told: SecretKeys | null = null;
  #opened: { readonly revision: number; readonly keys: SecretKeys } | null = null;

  constructor(options: EnrolmentKeeperOptions) {
    this.#options = options;
    this.#remembered = loadEnrolmentKey(options.dataDirectory, options.clusterName);
  }

  /**
   * The keys that this member shares with machines that know the enrolment secret. The member uses them to
   * prove that it belongs to the cluster. Null while the member has no keys. The object stays the same until
   * the keys or their source change.
   */
  get keys(): SecretKeys | null {
    return this.#options.configured ?? this.#stored() ?? this.#told ?? this.#remembered;
  }

  /** The leader's answer to other members: the key in hexadecimal, or null if it is not stored yet. */
  answer(): { readonly enrolmentKey: string | null; readonly enrolmentOpen: boolean } {
    const enrolmentKey = this.#stored()?.preSharedKey.toString('hex') ?? null;
    return { enrolmentKey, enrolmentOpen: this.#options.isOpen() };
  }

  /** Takes the key and the state of enrolment from the leader's answer. */
  hear(key: string | null, isOpen: boolean): void {
    if (key === null) return;
    const told = keysOf(this.#options.clusterName, key);
    if (!isSame(told, this.#told)) this.#told = told;
    // If the configured secret yields a different key than the leader's, the secret has been changed, and the
    // cluster does not have the new key yet. In that case do not call `onKept`, because this machine would
    // then delete the new secret.
    const { configured } = this.#options;
    if (configured === null || isSame(configured, told)) this.#keep(isOpen);
  }

  /**
   * Stores the key in the datastore if the datastore has none, or if the secret in this machine's
   * configuration yields a different key. The leader calls this in every round of its duties. Rejects with
   * `StoreError`.
   */
  async store(): Promise<void> {
    const { configured, sealing, store, isOpen } = this.#options;
    if (sealing.key === null) return;
    const stored = this.#stored();
    const own = configured ?? (stored === null ? (this.#told ?? this.#remembered) : null);
    if (own !== null && !isSame(own, stored)) {
      const value = sealText(own.preSharedKey.toString('hex'), sealing.key);
      await store.transact({ success: [{ operation: 'put', key: keptEnrolmentKey, value }] });
    }
    if (this.#stored() !== null) this.#keep(isOpen());
  }

  /** Called when the cluster has the key: writes this machine's file, or wipes it if enrolment is closed. */
  #keep(isOpen: boolean): void {
    const { dataDirectory, clusterName, onKept, log } = this.#options;
    const file = enrolmentKeyFile(dataDirectory);
    const keys = isOpen ? this.keys : null;
    try {
      if (keys !== null && !isSame(keys, this.#remembered)) {
        const key = keys.preSharedKey.toString('hex');
        writeFileDurably(file, `${enrolmentKeyRecord.encode({ clusterName, key })}\n`);
      }
      if (keys === null && this.#remembered !== null) wipeFile(file);
    } catch (error) {
      log.debug({ reason: String(error) }, 'the key of the enrolment secret cannot be kept or wiped yet');
      return;
    }
    this.#remembered = keys;
    onKept();
  }

  #stored(): SecretKeys | null {
    const { view, sealing, clusterName } = this.#options;
    const stored = view().get(keptEnrolmentKey);
    if (stored === null || sealing.key === null) return null;
    if (this.#opened?.revision === stored.modifyRevision) return this.#opened.keys;
    try {
      const keys = keysOf(clusterName, openSealedText(stored.value, sealing.key));
      this.#opened = { revision: stored.modifyRevision, keys };
      return keys;
    } catch {
      // The stored key was sealed with a sealing key that this node does not have.
      return null;
    }
  }
}

function keysOf(clusterName: string, key: string): SecretKeys {
  return { identity: secretIdentity(clusterName), preSharedKey: Buffer.from(key, 'hex') };
}

function isSame(one: SecretKeys, other: SecretKeys | null): boolean {
  return other?.preSharedKey.equals(one.preSharedKey) === true;
}
