/**
 * The keys that all nodes share, so that a client can use the Kubernetes API on any node: keys that sign the
 * tokens of service accounts, keys that encrypt secrets, and the key by which extension API servers recognize
 * this cluster (`frontProxy`). The leader creates them. They are sealed in the datastore, where voters can
 * open them. Voters send them to the other members. The keys are never written to a disk unsealed.
 */

import { createHash } from 'node:crypto';
import { isDeepStrictEqual, promisify } from 'node:util';
import * as z from 'zod';
import { realClock } from '../../base/clock.ts';
import { generateKeyPair } from '../../base/host/async-crypto.ts';
import { randomBytes } from '../../base/host/random.ts';
import { oncePerObject } from '../../base/once-per-object.ts';
import { defineRecord } from '../../base/records/record.ts';
import { type Input, repeat } from '../../base/repeat.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { Store } from '../../datastore/store.ts';
import type { NodeId } from '../../raft/types.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';
import { endOf, endsSoon } from '../certificates/authority-end.ts';
import type { MemberContext } from '../member-context.ts';
import { keyOf, unchanged } from '../own-records.ts';

export const apiKeysSchema = z.object({
  /** PKCS #8 in PEM. The first key signs tokens. A token is accepted if any of the keys has signed it. */
  serviceAccounts: z.array(z.string().includes('PRIVATE KEY')).min(1),
  /**
   * The keys with which `runtime/kubernetes/apiserver` encrypts secrets. The first one encrypts, and all can
   * decrypt.
   */
  secrets: z
    .array(z.object({ id: z.string().regex(/^[0-9a-f]{8}$/), key: z.string().regex(/^[0-9a-f]{64}$/) }))
    .min(1),
  /**
   * The identity by which extension API servers recognize the cluster's API servers. If the stored keys
   * have none, the leader creates one.
   */
  frontProxy: z
    .object({
      authority: z.string(),
      certificate: z.string(),
      privateKey: z.string().includes('PRIVATE KEY'),
    })
    .optional(),
});

export type ApiKeys = z.infer<typeof apiKeysSchema>;

/**
 * The common name in the certificate of `frontProxy`. Extension API servers let a client with this name act
 * on behalf of users.
 */
export const proxyName = 'front-proxy-client';

/** It is stored sealed. New keys could not read the stored Secrets. */
export const apiKeysRecord = defineRecord({
  title: 'the keys of the Kubernetes API',
  place: { datastore: 'api-keys' },
  version: 1,
  schema: apiKeysSchema,
  empty: null,
  whenDamaged: { advice: 'Restore the cluster from a backup.' },
});
export const apiKeysKey = keyOf(apiKeysRecord);

const answerMilliseconds = 3_000;
const untilKnownMilliseconds = 1_000;
/** A replica that cannot open the stored keys asks for them at most this often. */
const minPauseMilliseconds = 200;
const whenKnownMilliseconds = 5_000;
/** The keys are RSA keys, as on other Kubernetes servers, because every client can verify RSA signatures. */
const rsaBits = 2_048;
const makeKeyPair = promisify(generateKeyPair);

export interface ApiKeyMaking {
  readonly view: StateView;
  readonly store: Store;
  readonly sealingKey: Buffer | null;
  /** The time on most members' clocks. */
  readonly nowMilliseconds: number;
  readonly makeProxyIdentity: () => Promise<NonNullable<ApiKeys['frontProxy']>>;
}

const proxyEnd = oncePerObject(({ certificate }: { readonly certificate: string }) => endOf(certificate));

/**
 * Runs on the leader: creates the missing keys, and replaces a proxy identity that expires. Throws
 * `StoreError`.
 */
export async function makeApiKeys(making: ApiKeyMaking): Promise<void> {
  const { view, store, sealingKey, nowMilliseconds, makeProxyIdentity } = making;
  if (sealingKey === null) return;
  const compare = [unchanged(view, apiKeysKey)];
  const known = openApiKeys(view, sealingKey);
  if (known?.frontProxy !== undefined && !endsSoon(proxyEnd(known.frontProxy), nowMilliseconds)) return;
  const keys: ApiKeys = { ...(known ?? (await makeFirstKeys())), frontProxy: await makeProxyIdentity() };
  await store.transact({
    compare,
    success: [{ operation: 'put', key: apiKeysKey, value: sealText(apiKeysRecord.encode(keys), sealingKey) }],
  });
}

async function makeFirstKeys(): Promise<ApiKeys> {
  return { serviceAccounts: [await makeSigningKey()], secrets: [makeSecretKey([])] };
}

/** Returns a new key, PKCS #8 in PEM. */
export async function makeSigningKey(): Promise<string> {
  const { privateKey } = await makeKeyPair('rsa', { modulusLength: rsaBits });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** @param others existing keys, whose ids are not used again */
export function makeSecretKey(others: ApiKeys['secrets']): ApiKeys['secrets'][number] {
  for (;;) {
    const id = randomBytes(4).toString('hex');
    if (!others.some((other) => other.id === id)) return { id, key: randomBytes(32).toString('hex') };
  }
}

/** The opened keys by their stored value, because the leader's duties read them several times a second. */
const opened = new WeakMap<Uint8Array, { readonly sealingKey: Buffer; readonly keys: ApiKeys }>();

/** Returns null if there are no keys. Throws if they are sealed with another key. */
export function openApiKeys(view: StateView, sealingKey: Buffer): ApiKeys | null {
  const stored = view.get(apiKeysKey);
  if (stored === null) return null;
  const known = opened.get(stored.value);
  if (known?.sealingKey === sealingKey) return known.keys;
  const keys = apiKeysRecord.decode(openSealedText(stored.value, sealingKey));
  if (keys !== null) opened.set(stored.value, { sealingKey, keys });
  return keys;
}

/**
 * Returns a hash of the ids of the encryption keys. Members send this hash in their reports, to show which
 * keys they know. The hash does not depend on the order of the keys, and does not reveal them.
 */
export function keysDigest({ secrets }: ApiKeys): string {
  const ids = secrets.map(({ id }) => id).toSorted();
  return createHash('sha256').update(ids.join(' ')).digest('hex').slice(0, 32);
}

export class ApiKeyKeeper {
  readonly #context: MemberContext;
  readonly #closed = new AbortController();
  #latest: ApiKeys | null = null;

  constructor(context: MemberContext) {
    this.#context = context;
  }

  /** Looks for the keys from now on. Calls `onKeys` when they become known, and after each change. */
  start(leader: () => NodeId | null, onKeys: (keys: ApiKeys) => void): void {
    const { signal } = this.#closed;
    const { replica } = this.#context;
    const areFirstStored = () => this.#latest === null && replica.machine.view.get(apiKeysKey) !== null;
    const firstKeys: Input = {
      listen: (wake) => replica.changes.listen(() => areFirstStored() && wake(), signal),
    };
    void repeat({ clock: realClock, signal, watches: [firstKeys], minPauseMilliseconds }, async () => {
      const keys = this.open() ?? (await this.#ask(leader()));
      if (keys !== null && !signal.aborted && !isDeepStrictEqual(keys, this.#latest)) {
        this.#latest = keys;
        onKeys(keys);
      }
      return this.#latest === null ? untilKnownMilliseconds : whenKnownMilliseconds;
    });
  }

  /**
   * The keys that this node can open itself, or else the keys that another member sent; null if there are
   * none.
   */
  get latest(): ApiKeys | null {
    return this.open() ?? this.#latest;
  }

  /** The digest of the keys in the last call of `onKeys`; '' before the first call. */
  get digest(): string {
    return this.#latest === null ? '' : keysDigest(this.#latest);
  }

  close(): void {
    this.#closed.abort();
  }

  /** Returns null if this node cannot open the keys itself. */
  open(): ApiKeys | null {
    const { replica, sealing, log } = this.#context;
    if (sealing.key === null) return null;
    try {
      return openApiKeys(replica.machine.view, sealing.key);
    } catch (error) {
      log.warn(`The keys of the Kubernetes API cannot be opened on this node: ${String(error)}`);
      return null;
    }
  }

  async #ask(leader: NodeId | null): Promise<ApiKeys | null> {
    const { replica, identity, rpc } = this.#context;
    const { voters, outgoing } = replica.status().configuration;
    // Ask the leader too, because a spare may not know the voters.
    for (const id of new Set([leader, ...voters, ...outgoing])) {
      if (id === identity.id || id === null) continue;
      const answer = await rpc.request(id, 'cluster.apiKeys', {}, answerMilliseconds).catch(() => null);
      const parsed = apiKeysSchema.safeParse(answer);
      if (parsed.success) return parsed.data;
    }
    return null;
  }
}
