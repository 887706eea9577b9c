/** Answers the administration methods about a node and its cluster, on the core thread. */

import type { AdminResult, Served, ValidParams } from '../../admin/methods.ts';
import { dispatch } from '../../admin/methods.ts';
import type { ClusterStatus, Formation, KeyEvent, KeyValue } from '../../admin/protocol.ts';
import type { AdminCall } from '../../admin/server.ts';
import { AdminRefusal } from '../../admin/server.ts';
import type { Identity } from '../../cluster/identity.ts';
import { userKeys } from '../../cluster/members/roster.ts';
import { clusterMethods } from '../../cluster/methods.ts';
import {
  type Change,
  prefixEnd,
  type KeyValue as StoredKeyValue,
} from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import type { MemberRequests } from '../member/member-requests.ts';
import type { Upkeep } from '../member/upkeep.ts';
import { describeNode } from './node-info.ts';

export interface AdminTarget {
  readonly identity: Identity;
  status(): Promise<ClusterStatus>;
  /** null if the node is not a member yet. */
  store(): Store | null;
  readonly upkeep: Upkeep;
  formation(): Formation;
  /** Throws `AdminRefusal` if the node is not a member. */
  requests(): MemberRequests;
  /** Why this machine is not a member, and so has no datastore. */
  reason(): string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Answers one request. Throws `AdminRefusal`, `RpcError` or `StoreError`. */
export async function answerAdmin(target: AdminTarget, call: AdminCall): Promise<unknown> {
  const answer = dispatch(handlersOf(target), call) ?? dispatch(target.upkeep.handlers, call);
  if (answer !== null) return answer;
  throw new AdminRefusal('unknownMethod', `This version does not support the request "${call.method}".`);
}

function handlersOf(target: AdminTarget): Served {
  return clusterMethods.serve({
    ping: () => ({}),
    status: () => target.status(),
    'node.info': () => describeNode(target.identity),
    'node.formation': () => target.formation(),
    'node.remove': (params) => target.requests().remove(params),
    'node.retire': (params) => target.requests().ask('cluster.retire', params),
    'members.shutdown': ({ names }) => target.requests().shutDown(names),
    'nodes.enrolment': (params) => target.requests().ask('cluster.enrolment', params),
    ca: (params) => target.requests().ask('cluster.authority', params),
    'api-keys': (params) => target.requests().ask('cluster.apiKeyRotation', params),
    certificate: (params) => target.requests().ask('cluster.certificate', params),
    token: (params) => target.requests().ask('cluster.tokens', params),
    settings: (params) => target.requests().ask('cluster.settings', params),
    team: (params) => target.requests().ask('cluster.team', params),
    vouchers: (params) => target.requests().ask('cluster.vouchers', params),
    'kv.get': (params) => get(requireStore(target), params),
    'kv.put': (params) => put(requireStore(target), params),
    'kv.del': (params) => remove(requireStore(target), params),
    'kv.watch': (params, call) => watch(requireStore(target), params, call),
  });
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

async function get(store: Store, { key, prefix }: ValidParams<'kv.get'>): Promise<AdminResult<'kv.get'>> {
  const read = await store.range(toRange(key, prefix));
  return { revision: read.revision, items: read.items.map(toKeyValue) };
}

async function put(store: Store, { key, value }: ValidParams<'kv.put'>): Promise<AdminResult<'kv.put'>> {
  const operation = { operation: 'put' as const, key: encoder.encode(key), value: encoder.encode(value) };
  const { revision } = await store.transact({ success: [operation] });
  return { revision };
}

async function remove(store: Store, { key, prefix }: ValidParams<'kv.get'>): Promise<AdminResult<'kv.del'>> {
  const { revision, results } = await store.transact({
    success: [{ operation: 'delete', ...toRange(key, prefix) }],
  });
  const [result] = results;
  return { revision, deleted: result?.operation === 'delete' ? result.deleted : 0 };
}

async function watch(
  store: Store,
  { key, prefix, revision }: ValidParams<'kv.watch'>,
  { emit, signal }: AdminCall,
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
  const bytes = encoder.encode(key);
  if (!prefix) return { key: bytes };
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
