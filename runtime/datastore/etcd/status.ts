/**
 * Translates the store's errors to gRPC codes and etcd's own error texts, and translates the errors of an
 * etcd back. The texts must be exact, because etcd clients compare them.
 */

import { messageOf } from '../../base/message-of.ts';
import { StoreError, type StoreErrorCode } from '../store.ts';

export const grpcCode = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
} as const;

export type GrpcCode = (typeof grpcCode)[keyof typeof grpcCode];

/** The error status of a gRPC call. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  readonly code: GrpcCode;

  constructor(code: GrpcCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** etcd's error texts. */
export const etcdText = {
  emptyKey: 'etcdserver: key is not provided',
  keyNotFound: 'etcdserver: key not found',
  valueProvided: 'etcdserver: value is provided',
  leaseProvided: 'etcdserver: lease is provided',
  tooManyOperations: 'etcdserver: too many operations in txn request',
  compacted: 'etcdserver: mvcc: required revision has been compacted',
  future: 'etcdserver: mvcc: required revision is a future revision',
  noSpace: 'etcdserver: mvcc: database space exceeded',
  leaseNotFound: 'etcdserver: requested lease not found',
  leaseExists: 'etcdserver: lease already exists',
  leaseTooLong: 'etcdserver: too large lease TTL',
  tooLarge: 'etcdserver: request is too large',
  tooManyRequests: 'etcdserver: too many requests',
  noLeader: 'etcdserver: no leader',
  timeout: 'etcdserver: request timed out',
} as const;

const toGrpcCode: Readonly<Record<StoreErrorCode, readonly [GrpcCode, string | null]>> = {
  invalid: [grpcCode.invalidArgument, null],
  tooLarge: [grpcCode.invalidArgument, etcdText.tooLarge],
  keyNotFound: [grpcCode.invalidArgument, etcdText.keyNotFound],
  compacted: [grpcCode.outOfRange, etcdText.compacted],
  future: [grpcCode.outOfRange, etcdText.future],
  leaseNotFound: [grpcCode.notFound, etcdText.leaseNotFound],
  leaseExists: [grpcCode.failedPrecondition, etcdText.leaseExists],
  noSpace: [grpcCode.resourceExhausted, etcdText.noSpace],
  // kube-apiserver and etcdctl retry after this text. The agent's status shows why the store is unavailable.
  unavailable: [grpcCode.unavailable, etcdText.timeout],
  notLeader: [grpcCode.unavailable, etcdText.noLeader],
};

/** The gRPC error for an error of the store. */
export function toGrpcError(error: unknown): GrpcError {
  if (error instanceof GrpcError) return error;
  if (error instanceof StoreError) {
    const [code, text] = toGrpcCode[error.code];
    return new GrpcError(code, text ?? `etcdserver: ${error.message}`);
  }
  return new GrpcError(grpcCode.internal, messageOf(error));
}

const storeCodes: readonly (readonly [string, StoreErrorCode])[] = [
  [etcdText.keyNotFound, 'keyNotFound'],
  [etcdText.compacted, 'compacted'],
  [etcdText.future, 'future'],
  [etcdText.noSpace, 'noSpace'],
  [etcdText.leaseNotFound, 'leaseNotFound'],
  [etcdText.leaseExists, 'leaseExists'],
  [etcdText.tooLarge, 'tooLarge'],
];

/** The store's error for the gRPC error of an etcd. */
export function toStoreError(code: number, details: string): StoreError {
  const known = storeCodes.find(([text]) => details.includes(text));
  if (known) return new StoreError(known[1], details);
  if (code === grpcCode.invalidArgument || code === grpcCode.outOfRange)
    return new StoreError('invalid', details);
  // gRPC itself uses this code if a message is larger than the server accepts.
  if (code === grpcCode.resourceExhausted && !details.includes(etcdText.tooManyRequests))
    return new StoreError('tooLarge', details);
  return new StoreError('unavailable', details);
}
