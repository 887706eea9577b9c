/** Answers the administration methods about a node and its cluster, on the core thread. */

import type { AdminResult, Served, ValidParams } from '../../admin/methods.ts';
import { dispatch } from '../../admin/methods.ts';
import type { KeyEvent, KeyValue } from '../../admin/protocol.ts';
import type { AdminCall } from '../../admin/server.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { userKeys } from '../../cluster/members/roster.ts';
import { clusterMethods } from '../../cluster/methods.ts';
import {
  type Change,
  prefixEnd,
  type KeyValue as StoredKeyValue,
} from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import type { Core } from '../core/core.ts';
import { describeNode } from './node-info.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Answers one request. Throws `AdminRefusal`, `RpcError` or `StoreError`. */
export async function answerAdmin(core: Core, call: AdminCall): Promise<unknown> {
  const answer = dispatch(handlersOf(core), call) ?? dispatch(core.upkeep.handlers, call);
  if (answer !== null) return answer;
  throw new AdminRefusal('unknownMethod', `This version does not support the request "${call.method}".`);
}

function handlersOf(core: Core): Served {
  return clusterMethods.serve({
    ping: () => ({}),
    status: () => core.status(),
    'node.info': () => describeNode(core.identity),
    'node.formation': () => core.formation(),
    'node.remove': (params) => core.requests().remove(params),
    'node.retire': (params) => core.requests().ask('cluster.retire', params),
    'members.shutdown': ({ names }) => core.requests().shutDown(names),
    'nodes.enrolment': (params) => core.requests().ask('cluster.enrolment', params),
    ca: (params) => core.requests().ask('cluster.authority', params),
    'api-keys': (params) => core.requests().ask('cluster.apiKeyRotation', params),
    certificate: (params) => core.requests().ask('cluster.certificate', params),
    token: (params) => core.requests().ask('cluster.tokens', params),
    settings: (params) => core.requests().ask('cluster.settings', params),
    team: (params) => core.requests().ask('cluster.team', params),
    vouchers: (params) => core.requests().ask('cluster.vouchers', params),
    'kv.get': (params) => get(core.store(), params),
    'kv.put': (params) => put(core.store(), params),
    'kv.del': (params) => remove(core.store(), params),
    'kv.watch': (params, call) => watch(core.store(), params, call),
  });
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
