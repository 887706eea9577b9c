/**
 * The requests of the administration protocol about a node and its cluster, and the checks of their
 * parameters.
 */

import * as z from 'zod';
import { checkParams } from '../../admin/check-params.ts';
import type { AdminParams, AdminResult } from '../../admin/methods.ts';
import type { ClusterStatus, Formation, KeyEvent, KeyValue } from '../../admin/protocol.ts';
import { type AdminHandlers, AdminRefusal, dispatch } from '../../admin/server.ts';
import { authorityParams } from '../../cluster/certificates/authority-rotation.ts';
import { certificateParams } from '../../cluster/certificates/requests.ts';
import { enrolmentActionParams } from '../../cluster/enrolment/handler.ts';
import { tokenParams } from '../../cluster/enrolment/tokens.ts';
import type { Identity } from '../../cluster/identity.ts';
import { apiKeysParams } from '../../cluster/keys/api-key-rotation.ts';
import { type RemoveParams, removeParams } from '../../cluster/members/removal.ts';
import { retireParams } from '../../cluster/members/retirement.ts';
import { userKeys } from '../../cluster/members/roster.ts';
import { settingsParams } from '../../cluster/settings.ts';
import { teamParams } from '../../cluster/team/protocol.ts';
import { voucherParams } from '../../cluster/vouchers/handler.ts';
import {
  type Change,
  prefixEnd,
  type KeyValue as StoredKeyValue,
} from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import type { ClusterRequest, Forwarded } from '../member/member-requests.ts';
import { membersParams } from '../member/shut-down-members.ts';
import type { Upkeep } from '../member/upkeep.ts';
import { describeNode } from './node-info.ts';

export interface AdminTarget {
  readonly identity: Identity;
  status(): Promise<ClusterStatus>;
  /** null if the node is not a member yet. */
  store(): Store | null;
  readonly upkeep: Upkeep;
  formation(): Formation;
  /** Throws `RpcError`, or `AdminRefusal` if the node is not a member. */
  removeNode(params: RemoveParams): Promise<AdminResult<'node.remove'>>;
  /** Throws the same errors as `removeNode`. */
  askCluster(method: ClusterRequest, params: Readonly<Record<string, unknown>>): Promise<unknown>;
  /** Throws `AdminRefusal` if the node is not a member. */
  shutDownMembers(names: readonly string[] | null): Promise<AdminResult<'members.shutdown'>>;
  /** Why this machine is not a member, and so has no datastore. */
  reason(): string;
}

export type Emit = (event: unknown) => void;

/**
 * Users' keys are text without control characters. Keys that begin with a control character belong to the
 * cluster.
 */
const keySchema = z.string().refine(hasNoControlCharacter, 'must not contain control characters');
const oneKeySchema = keySchema.min(1, 'must not be empty');
const rangeSchema = z.object({ key: keySchema, prefix: z.boolean().default(false) });
const putSchema = z.object({ key: oneKeySchema, value: z.string() });
const watchSchema = rangeSchema.extend({ revision: z.int().min(1).optional() });

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Answers one request. Throws `AdminRefusal`, `RpcError` or `StoreError`. */
export async function answerAdmin(
  target: AdminTarget,
  method: string,
  params: Readonly<Record<string, unknown>>,
  emit: Emit,
  signal: AbortSignal,
): Promise<unknown> {
  const call = { method, params, emit, signal, operator: null };
  const answer = dispatch(handlersOf(target), call) ?? dispatch(target.upkeep.handlers, call);
  if (answer !== null) return answer;
  throw new AdminRefusal('unknownMethod', `This version does not support the request "${method}".`);
}

function handlersOf(target: AdminTarget): AdminHandlers {
  const askLeader = <Request extends ClusterRequest>(
    request: Request,
    params: AdminParams<Forwarded[Request]>,
  ) => target.askCluster(request, params) as Promise<AdminResult<Forwarded[Request]>>;
  return {
    ping: () => ({}),
    status: () => target.status(),
    'node.info': () => describeNode(target.identity),
    'node.formation': () => target.formation(),
    'node.remove': (params) => target.removeNode(checkParams(removeParams, params)),
    'node.retire': (params) => askLeader('cluster.retire', checkParams(retireParams, params)),
    'members.shutdown': (params) => target.shutDownMembers(checkParams(membersParams, params).names),
    'nodes.enrolment': (params) => askLeader('cluster.enrolment', checkParams(enrolmentActionParams, params)),
    ca: (params) => askLeader('cluster.authority', checkParams(authorityParams, params)),
    'api-keys': (params) => askLeader('cluster.apiKeyRotation', checkParams(apiKeysParams, params)),
    certificate: (params) => askLeader('cluster.certificate', checkParams(certificateParams, params)),
    token: (params) => askLeader('cluster.tokens', checkParams(tokenParams, params)),
    settings: (params) => askLeader('cluster.settings', checkParams(settingsParams, params)),
    team: (params) => askLeader('cluster.team', checkParams(teamParams, params)),
    vouchers: (params) => askLeader('cluster.vouchers', checkParams(voucherParams, params)),
    'kv.get': (params) => get(requireStore(target), checkParams(rangeSchema, params)),
    'kv.put': (params) => put(requireStore(target), checkParams(putSchema, params)),
    'kv.del': (params) => remove(requireStore(target), checkParams(rangeSchema, params)),
    'kv.watch': (params, { emit, signal }) =>
      watch(requireStore(target), checkParams(watchSchema, params), emit, signal),
  };
}

function hasNoControlCharacter(text: string): boolean {
  return [...text].every((character) => character >= ' ' && character !== '\x7f');
}

function requireStore(target: AdminTarget): Store {
  const store = target.store();
  if (store === null) {
    throw new AdminRefusal(
      'notMember',
      `This node is not a member of a cluster yet, so it has no datastore. ${target.reason()}`,
    );
  }
  return store;
}

async function get(
  store: Store,
  { key, prefix }: z.infer<typeof rangeSchema>,
): Promise<AdminResult<'kv.get'>> {
  const read = await store.range(toRange(key, prefix));
  return { revision: read.revision, items: read.items.map(toKeyValue) };
}

async function put(store: Store, { key, value }: z.infer<typeof putSchema>): Promise<AdminResult<'kv.put'>> {
  const operation = { operation: 'put' as const, key: encoder.encode(key), value: encoder.encode(value) };
  const { revision } = await store.transact({ success: [operation] });
  return { revision };
}

async function remove(
  store: Store,
  { key, prefix }: z.infer<typeof rangeSchema>,
): Promise<AdminResult<'kv.del'>> {
  const { revision, results } = await store.transact({
    success: [{ operation: 'delete', ...toRange(key, prefix) }],
  });
  const [result] = results;
  return { revision, deleted: result?.operation === 'delete' ? result.deleted : 0 };
}

async function watch(
  store: Store,
  { key, prefix, revision }: z.infer<typeof watchSchema>,
  emit: Emit,
  signal: AbortSignal,
): Promise<AdminResult<'kv.watch'>> {
  const range = toRange(key, prefix);
  await store.watch(
    { ...range, startRevision: revision ?? 0 },
    {
      onStarted: () => {},
      onBatch: ({ changes }) => {
        for (const change of changes) emit(toEvent(change));
      },
    },
    signal,
  );
  return {};
}

function toRange(key: string, prefix: boolean): { key: Uint8Array; end?: Uint8Array } {
  if (!prefix) return { key: encoder.encode(checkParams(oneKeySchema, key)) };
  const bytes = encoder.encode(key);
  return key === '' ? userKeys : { key: bytes, end: prefixEnd(bytes) };
}

function toKeyValue(item: StoredKeyValue): KeyValue {
  const { createRevision, modifyRevision, version: itemVersion } = item;
  return {
    key: decoder.decode(item.key),
    value: decoder.decode(item.value),
    createRevision,
    modifyRevision,
    version: itemVersion,
  };
}

function toEvent(change: Change): KeyEvent {
  return {
    type: change.type,
    key: decoder.decode(change.key),
    value: decoder.decode(change.value),
    revision: change.modifyRevision,
  };
}
