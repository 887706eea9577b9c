/**
 * Replaces the keys of the Kubernetes API without interrupting the cluster. Every member gets the new keys
 * before any API server encrypts or signs with them. Older encryption keys are kept, because older revisions
 * and backups are encrypted with them. The API server encrypts the stored objects again with the new key.
 * Older signing keys for tokens are kept too, unless a node was removed. A removed node knows these keys, so
 * all tokens signed with them must become invalid. After a removal, the identity that extension API servers
 * trust is replaced too.
 */

import type { ApiKeysAnswer } from '../../admin/protocol.ts';
import { RpcError } from '../../peers/rpc.ts';
import { sealText } from '../certificates/authority.ts';
import type { MemberContext } from '../member-context.ts';
import type { ReportBook } from '../members/reports.ts';
import { apiKeysDueKey, apiKeysPendingKey, readRoster } from '../members/roster.ts';
import {
  type ApiKeys,
  apiKeysKey,
  apiKeysRecord,
  keysDigest,
  makeSecretKey,
  makeSigningKey,
  openApiKeys,
  proxyName,
} from './api-keys.ts';

const text = new TextEncoder();
/**
 * The maximum number of keys that are kept; the oldest are dropped first. A running API server re-encrypts
 * stored objects after each rotation. So a dropped key is no longer needed, unless no API server has run
 * during this many rotations.
 */
const maxKeys = 64;

/** The reason for new keys: an operator asked for them, or a node that knew the old ones was removed. */
type Cause = 'asked' | 'removal';

/** Runs on the leader: creates new keys, which the members then fetch. Throws `RpcError` or `StoreError`. */
export async function rotateApiKeys(context: MemberContext, cause: Cause): Promise<void> {
  const { replica, log } = context;
  const keys = requireKeys(context);
  if (replica.machine.view.get(apiKeysPendingKey) !== null)
    throw new RpcError(
      'busy',
      'A new key is on its way already: trivet api-keys status shows the nodes that do not have it yet.',
    );
  const isDue = replica.machine.view.get(apiKeysDueKey) !== null;
  const next = makeSecretKey(keys.secrets);
  const secrets = [...keys.secrets.slice(0, maxKeys - 1), next];
  const serviceAccounts = [...keys.serviceAccounts.slice(0, maxKeys - 1), await makeSigningKey()];
  const succeeded = await store(context, { ...keys, secrets, serviceAccounts }, [
    // If a node was removed a moment ago, this rotation also counts as the one that the removal requires.
    {
      operation: 'put',
      key: apiKeysPendingKey,
      value: text.encode(`${next.id} ${isDue ? 'removal' : cause}`),
    },
    ...(isDue ? [{ operation: 'delete', key: apiKeysDueKey } as const] : []),
  ]);
  if (!succeeded)
    throw new RpcError(
      'busy',
      'Another rotation has started in the meantime: trivet api-keys status shows it.',
    );
  log.warn(
    { key: next.id },
    'a new key for the secrets of the Kubernetes API was created; it is used when all nodes have it',
  );
}

/**
 * Runs on the leader, in every round of its duties: creates new keys after a node was removed, and uses new
 * keys when all members know them. Rejects with the errors of `rotateApiKeys`.
 */
export async function advanceApiKeys(context: MemberContext, book: ReportBook): Promise<void> {
  const { view } = context.replica.machine;
  const pending = view.get(apiKeysPendingKey);
  if (context.sealing.key === null || view.get(apiKeysKey) === null) return;
  if (pending === null) {
    if (view.get(apiKeysDueKey) !== null) await rotateApiKeys(context, 'removal');
    return;
  }
  const keys = requireKeys(context);
  if (waitingFor(context, book, keys).length > 0) return;
  const [id = '', cause] = Buffer.from(pending.value).toString().split(' ');
  const isNext = (key: ApiKeys['secrets'][number]): boolean => key.id === id;
  const secrets = [...keys.secrets.filter(isNext), ...keys.secrets.filter((key) => !isNext(key))];
  const next = await promoteSigningKey(context, { ...keys, secrets }, cause === 'removal');
  const succeeded = await store(context, next, [{ operation: 'delete', key: apiKeysPendingKey }]);
  if (succeeded) context.log.warn({ key: id }, 'a new key encrypts the secrets of the Kubernetes API');
}

/**
 * Puts the newest signing key first, so that the API servers sign with it.
 * @param isRemoval true drops the older signing keys and makes a new proxy identity, because a removed node
 *   knew the old ones
 */
async function promoteSigningKey(
  { certificates, clusterId }: MemberContext,
  keys: ApiKeys,
  isRemoval: boolean,
): Promise<ApiKeys> {
  const [newest, ...earlier] = keys.serviceAccounts.toReversed() as [string, ...string[]];
  if (!isRemoval) return { ...keys, serviceAccounts: [newest, ...earlier.toReversed()] };
  const frontProxy = await certificates.run('createProxyIdentity', clusterId, proxyName);
  return { ...keys, serviceAccounts: [newest], frontProxy };
}

/** Runs on the leader: makes the tokens of all earlier keys invalid. Throws `RpcError` or `StoreError`. */
export async function retireSigningKeys(context: MemberContext): Promise<void> {
  const keys = requireKeys(context);
  const isPending = context.replica.machine.view.get(apiKeysPendingKey) !== null;
  if (!isPending && keys.serviceAccounts.length === 1)
    throw new RpcError(
      'refused',
      'There is no earlier key. To replace the present one: trivet api-keys rotate',
    );
  if (
    isPending ||
    !(await store(context, { ...keys, serviceAccounts: keys.serviceAccounts.slice(0, 1) }, []))
  )
    throw new RpcError(
      'busy',
      'The new key is not in use yet. Try again when trivet api-keys status waits for no node.',
    );
  context.log.warn('the earlier keys for tokens of service accounts were retired');
}

/** Runs on the leader. Throws `RpcError`. */
export function describeApiKeys(context: MemberContext, book: ReportBook): ApiKeysAnswer {
  const keys = requireKeys(context);
  const isPending = context.replica.machine.view.get(apiKeysPendingKey) !== null;
  const [first] = keys.secrets as [ApiKeys['secrets'][number]];
  const earlierTokenKeys = keys.serviceAccounts.length - (isPending ? 2 : 1);
  return {
    ...(earlierTokenKeys > 0 && { earlierTokenKeys }),
    secrets: first.id,
    earlier: keys.secrets.length - (isPending ? 2 : 1),
    waitingFor: isPending ? waitingFor(context, book, keys) : null,
  };
}

/** The names of the members that do not know all keys yet. */
function waitingFor(context: MemberContext, book: ReportBook, keys: ApiKeys): string[] {
  const { replica, identity, knownApiKeys } = context;
  const digest = keysDigest(keys);
  return readRoster(replica.machine.view)
    .filter(({ id }) => (id === identity.id ? knownApiKeys() : book.get(id)?.report.apiKeys) !== digest)
    .map(({ name }) => name);
}

function requireKeys({ replica, sealing }: MemberContext): ApiKeys {
  const keys = sealing.key && openApiKeys(replica.machine.view, sealing.key);
  if (!keys) throw new RpcError('notReady', 'The keys of the Kubernetes API are not there yet: try again.');
  return keys;
}

type Operations = Parameters<MemberContext['store']['transact']>[0]['success'];

async function store(context: MemberContext, keys: ApiKeys, more: Operations): Promise<boolean> {
  const { sealing, replica } = context;
  const is = replica.machine.view.get(apiKeysKey)?.modifyRevision ?? 0;
  const value = sealText(apiKeysRecord.encode(keys), sealing.key as Buffer);
  const { succeeded } = await context.store.transact({
    compare: [{ key: apiKeysKey, target: 'modifyRevision', is }],
    success: [{ operation: 'put', key: apiKeysKey, value }, ...more],
  });
  return succeeded;
}
