/**
 * etcd v3's messages (rpc.proto and kv.proto of etcd 3.5). `base/encoding/message-table.ts` derives the
 * codecs and the TypeScript types from this table. The names are etcd's, in camel case.
 */
import * as messages from '../../base/encoding/message-table.ts';
import type { Long } from './numbers.ts';

const table = {
  KeyValue: {
    key: 'bytes 1',
    createRevision: 'int64 2',
    modRevision: 'int64 3',
    version: 'int64 4',
    value: 'bytes 5',
    lease: 'int64 6',
  },
  Event: { type: 'int32 1', kv: 'KeyValue 2', prevKv: 'KeyValue 3' },
  ResponseHeader: { clusterId: 'uint64 1', memberId: 'uint64 2', revision: 'int64 3', raftTerm: 'uint64 4' },

  RangeRequest: {
    key: 'bytes 1',
    rangeEnd: 'bytes 2',
    limit: 'int64 3',
    revision: 'int64 4',
    sortOrder: 'int32 5',
    sortTarget: 'int32 6',
    serializable: 'bool 7',
    keysOnly: 'bool 8',
    countOnly: 'bool 9',
    minModRevision: 'int64 10',
    maxModRevision: 'int64 11',
    minCreateRevision: 'int64 12',
    maxCreateRevision: 'int64 13',
  },
  RangeResponse: { header: 'ResponseHeader 1', kvs: 'repeated KeyValue 2', more: 'bool 3', count: 'int64 4' },
  PutRequest: {
    key: 'bytes 1',
    value: 'bytes 2',
    lease: 'int64 3',
    prevKv: 'bool 4',
    ignoreValue: 'bool 5',
    ignoreLease: 'bool 6',
  },
  PutResponse: { header: 'ResponseHeader 1', prevKv: 'KeyValue 2' },
  DeleteRangeRequest: { key: 'bytes 1', rangeEnd: 'bytes 2', prevKv: 'bool 3' },
  DeleteRangeResponse: { header: 'ResponseHeader 1', deleted: 'int64 2', prevKvs: 'repeated KeyValue 3' },
  RequestOp: {
    requestRange: 'one RangeRequest 1',
    requestPut: 'one PutRequest 2',
    requestDeleteRange: 'one DeleteRangeRequest 3',
    requestTxn: 'one TxnRequest 4',
  },
  ResponseOp: {
    responseRange: 'one RangeResponse 1',
    responsePut: 'one PutResponse 2',
    responseDeleteRange: 'one DeleteRangeResponse 3',
    responseTxn: 'one TxnResponse 4',
  },
  Compare: {
    result: 'int32 1',
    target: 'int32 2',
    key: 'bytes 3',
    version: 'one int64 4',
    createRevision: 'one int64 5',
    modRevision: 'one int64 6',
    value: 'one bytes 7',
    lease: 'one int64 8',
    rangeEnd: 'bytes 64',
  },
  TxnRequest: {
    compare: 'repeated Compare 1',
    success: 'repeated RequestOp 2',
    failure: 'repeated RequestOp 3',
  },
  TxnResponse: { header: 'ResponseHeader 1', succeeded: 'bool 2', responses: 'repeated ResponseOp 3' },
  CompactionRequest: { revision: 'int64 1', physical: 'bool 2' },
  /** Every response that consists only of a header. */
  HeaderResponse: { header: 'ResponseHeader 1' },
  EmptyRequest: {},

  WatchRequest: {
    createRequest: 'one WatchCreateRequest 1',
    cancelRequest: 'one WatchCancelRequest 2',
    progressRequest: 'one EmptyRequest 3',
  },
  WatchCreateRequest: {
    key: 'bytes 1',
    rangeEnd: 'bytes 2',
    startRevision: 'int64 3',
    progressNotify: 'bool 4',
    filters: 'repeated int32 5',
    prevKv: 'bool 6',
    watchId: 'int64 7',
    fragment: 'bool 8',
  },
  WatchCancelRequest: { watchId: 'int64 1' },
  WatchResponse: {
    header: 'ResponseHeader 1',
    watchId: 'int64 2',
    created: 'bool 3',
    canceled: 'bool 4',
    compactRevision: 'int64 5',
    cancelReason: 'string 6',
    fragment: 'bool 7',
    events: 'repeated Event 11',
  },

  LeaseGrantRequest: { ttl: 'int64 1', id: 'int64 2' },
  LeaseGrantResponse: { header: 'ResponseHeader 1', id: 'int64 2', ttl: 'int64 3', error: 'string 4' },
  /** Used for LeaseRevokeRequest and LeaseKeepAliveRequest. */
  LeaseIdRequest: { id: 'int64 1' },
  LeaseKeepAliveResponse: { header: 'ResponseHeader 1', id: 'int64 2', ttl: 'int64 3' },
  LeaseTimeToLiveRequest: { id: 'int64 1', keys: 'bool 2' },
  LeaseTimeToLiveResponse: {
    header: 'ResponseHeader 1',
    id: 'int64 2',
    ttl: 'int64 3',
    grantedTtl: 'int64 4',
    keys: 'repeated bytes 5',
  },
  LeaseStatus: { id: 'int64 1' },
  LeaseLeasesResponse: { header: 'ResponseHeader 1', leases: 'repeated LeaseStatus 2' },

  /** `leasepb.Lease`, as etcd keeps it on disk. */
  StoredLease: { id: 'int64 1', ttl: 'int64 2' },

  Member: {
    id: 'uint64 1',
    name: 'string 2',
    peerUrls: 'repeated string 3',
    clientUrls: 'repeated string 4',
    isLearner: 'bool 5',
  },
  MemberListRequest: { linearizable: 'bool 1' },
  MemberListResponse: { header: 'ResponseHeader 1', members: 'repeated Member 2' },

  AuthStatusResponse: { header: 'ResponseHeader 1', enabled: 'bool 2', authRevision: 'uint64 3' },
  UserListResponse: { header: 'ResponseHeader 1', users: 'repeated string 2' },
  RoleListResponse: { header: 'ResponseHeader 1', roles: 'repeated string 2' },

  AlarmRequest: { action: 'int32 1', memberId: 'uint64 2', alarm: 'int32 3' },
  AlarmMember: { memberId: 'uint64 1', alarm: 'int32 2' },
  AlarmResponse: { header: 'ResponseHeader 1', alarms: 'repeated AlarmMember 2' },
  StatusResponse: {
    header: 'ResponseHeader 1',
    version: 'string 2',
    dbSize: 'int64 3',
    leader: 'uint64 4',
    raftIndex: 'uint64 5',
    raftTerm: 'uint64 6',
    raftAppliedIndex: 'uint64 7',
    errors: 'repeated string 8',
    dbSizeInUse: 'int64 9',
    isLearner: 'bool 10',
  },
  HashResponse: { header: 'ResponseHeader 1', hash: 'uint32 2' },
  HashKvRequest: { revision: 'int64 1' },
  HashKvResponse: {
    header: 'ResponseHeader 1',
    hash: 'uint32 2',
    compactRevision: 'int64 3',
    hashRevision: 'int64 4',
  },
  SnapshotResponse: { header: 'ResponseHeader 1', remainingBytes: 'uint64 2', blob: 'bytes 3' },
} as const;

type Table = typeof table;
export type MessageName = keyof Table;

/** A decoded value is a `Long`. For encoding, a number is accepted too if it is a safe integer. */
type Int64 = Long | number;

export type Message<N extends MessageName> = messages.Message<Table, N, Int64>;
export type Draft<N extends MessageName> = messages.Draft<Table, N, Int64>;
export type Codec<N extends MessageName> = messages.Codec<Table, N, Int64>;

export const { codec, fieldsOf } = messages.exactMessages<Table, Int64>(table);
