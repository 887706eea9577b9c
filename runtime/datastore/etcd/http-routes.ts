/**
 * The routes of the etcd API for clients without gRPC, over HTTP/1.1 and HTTP/2: health, version, metrics,
 * and the gRPC methods as JSON below `/v3/`. (etcd: server/etcdserver/api/etcdhttp, api/etcdserverpb/gw)
 */
import type { Store } from '../store.ts';
import { fromJson, toJson } from './json-messages.ts';
import { apiVersion } from './maintenance-service.ts';
import { codec, type MessageName } from './messages.ts';
import type { Methods, StreamMethod, UnaryMethod } from './rpc-methods.ts';
import { GrpcError, grpcCode, toGrpcError } from './status.ts';

export interface PlainRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  readonly body: AsyncIterable<Uint8Array>;
  /** Aborts when the client disconnects. */
  readonly gone: AbortSignal;
}

export interface PlainAnswer {
  readonly status: number;
  readonly mediaType: string;
  /** The whole text, or a function that sends it line by line. */
  readonly body: string | ((send: (line: string) => Promise<void> | undefined) => Promise<void>);
}

export type AnswerPlainly = (request: PlainRequest) => Promise<PlainAnswer>;

/**
 * The irregular paths of etcd's HTTP gateway. All other paths are the service and method names in lower case.
 */
const gatewayPaths: Readonly<Record<string, string>> = {
  '/v3/kv/compaction': 'KV/Compact',
  '/v3/lease/grant': 'Lease/LeaseGrant',
  '/v3/lease/revoke': 'Lease/LeaseRevoke',
  '/v3/kv/lease/revoke': 'Lease/LeaseRevoke',
  '/v3/lease/keepalive': 'Lease/LeaseKeepAlive',
  '/v3/lease/timetolive': 'Lease/LeaseTimeToLive',
  '/v3/kv/lease/timetolive': 'Lease/LeaseTimeToLive',
  '/v3/lease/leases': 'Lease/LeaseLeases',
  '/v3/kv/lease/leases': 'Lease/LeaseLeases',
  '/v3/cluster/member/list': 'Cluster/MemberList',
  '/v3/auth/status': 'Auth/AuthStatus',
  '/v3/auth/enable': 'Auth/AuthEnable',
  '/v3/auth/disable': 'Auth/AuthDisable',
  '/v3/watch': 'Watch/Watch',
};
const maxBodyBytes = 4 * 1024 * 1024;
const json = 'application/json';

/**
 * The HTTP status for each gRPC status. A gRPC status that is not listed here gives 500. (grpc-gateway,
 * runtime/errors.go)
 */
const httpStatus: Readonly<Record<number, number>> = {
  [grpcCode.invalidArgument]: 400,
  [grpcCode.failedPrecondition]: 400,
  [grpcCode.outOfRange]: 400,
  [grpcCode.notFound]: 404,
  [grpcCode.resourceExhausted]: 429,
  [grpcCode.unimplemented]: 501,
  [grpcCode.unavailable]: 503,
  [grpcCode.deadlineExceeded]: 504,
};

export function plainRoutes(store: Store, methods: Methods): AnswerPlainly {
  const gateway = new Map<string, UnaryMethod | StreamMethod>();
  for (const [path, method] of methods) {
    const [service = '', name = ''] = path.replace('/etcdserverpb.', '').split('/');
    gateway.set(`/v3/${service}/${name}`.toLowerCase(), method);
  }
  for (const [path, name] of Object.entries(gatewayPaths)) {
    const method = methods.get(`/etcdserverpb.${name}`);
    if (method !== undefined) gateway.set(path, method);
  }
  return async (request) => {
    const { pathname, searchParams } = new URL(request.url, 'http://localhost');
    switch (pathname) {
      case '/health':
        return await health(store, searchParams.get('serializable') === 'true');
      case '/livez':
        return text(200, 'ok\n');
      case '/readyz':
        return (await health(store, false)).status === 200 ? text(200, 'ok\n') : text(503, 'not ready\n');
      case '/version':
        return { status: 200, mediaType: json, body: `{"etcdserver":"${apiVersion}","etcdcluster":"3.5.0"}` };
      case '/metrics':
        return await metrics(store);
    }
    const method = gateway.get(pathname);
    if (method === undefined) return text(404, '404 page not found\n');
    if (request.method !== 'POST')
      return refusal(new GrpcError(grpcCode.unimplemented, 'Method Not Allowed'));
    return await callMethod(method, request).catch((error: unknown) => refusal(toGrpcError(error)));
  };
}

function text(status: number, body: string): PlainAnswer {
  return { status, mediaType: 'text/plain; charset=utf-8', body };
}

function refusal({ code, message }: GrpcError): PlainAnswer {
  const body = `${JSON.stringify({ error: message, code, message })}\n`;
  return { status: httpStatus[code] ?? 500, mediaType: json, body };
}

async function health(store: Store, serializable: boolean): Promise<PlainAnswer> {
  const answer = (reason: string): PlainAnswer => ({
    status: reason === '' ? 200 : 503,
    mediaType: json,
    body: JSON.stringify({ health: String(reason === ''), reason }),
  });
  try {
    const { alarms } = await store.status();
    const [first] = alarms;
    if (first !== undefined) return answer(first.alarm === 'noSpace' ? 'ALARM NOSPACE' : 'ALARM CORRUPT');
    await store.range({ key: Uint8Array.of(1) }, { serializable });
    return answer('');
  } catch {
    return answer('RAFT NO LEADER');
  }
}

async function metrics(store: Store): Promise<PlainAnswer> {
  const status = await store.status();
  const lines = [
    [
      'etcd_server_has_leader',
      'Whether or not a leader exists. 1 is existence, 0 is not.',
      status.leader ? 1 : 0,
    ],
    [
      'etcd_server_is_leader',
      'Whether or not this member is a leader.',
      status.leader === status.memberId ? 1 : 0,
    ],
    ['etcd_server_is_learner', 'Whether or not this member is a learner.', status.learner ? 1 : 0],
    ['etcd_mvcc_db_total_size_in_bytes', 'Size of the database in bytes.', status.sizeBytes],
    [
      'etcd_mvcc_db_total_size_in_use_in_bytes',
      'Size of the part of the database that is in use, in bytes.',
      status.sizeInUseBytes,
    ],
    ['etcd_debugging_mvcc_current_revision', 'The current revision of store.', status.revision],
    ['etcd_server_proposals_applied_total', 'The index of the last applied entry.', status.appliedIndex],
  ] as const;
  const body = lines.map(
    ([name, help, value]) => `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${name} ${value}\n`,
  );
  return { ...text(200, body.join('')), mediaType: 'text/plain; version=0.0.4; charset=utf-8' };
}

async function callMethod(method: UnaryMethod | StreamMethod, request: PlainRequest): Promise<PlainAnswer> {
  const sent = await readJson(request.body);
  const { names } = method;
  const message = fromJson(names.request, sent);
  if (method.kind === 'unary') {
    const answer = await method.handle(message as never);
    const decoded = decodeFramed(names.response, method.encodeFramed(answer as never));
    return { status: 200, mediaType: json, body: JSON.stringify(decoded) };
  }
  const first = codec(names.request).encode(message as never);
  const { gone } = request;
  return {
    status: 200,
    mediaType: json,
    body: async (send) => {
      const line = (value: object): Promise<void> | undefined => send(`${JSON.stringify(value)}\n`);
      try {
        await method.handle({
          requests: requestsOf(first, names.request === 'WatchRequest' ? gone : null),
          send: (framed) => line({ result: decodeFramed(names.response, framed) }),
          gone,
        });
      } catch (error) {
        const { code, message: why } = toGrpcError(error);
        await line({ error: { grpc_code: code, http_code: httpStatus[code] ?? 500, message: why } });
      }
    },
  };
}

/** Decodes a message after skipping gRPC's five bytes of frame header. */
function decodeFramed(name: MessageName, framed: Uint8Array): object {
  return toJson(name, codec(name).decode(framed.subarray(5)) as never);
}

/**
 * The stream of requests for a method that is called over HTTP. An HTTP client can send only one request. For
 * a watch, the stream stays open until the client disconnects.
 */
async function* requestsOf(first: Uint8Array, until: AbortSignal | null): AsyncGenerator<Uint8Array, void> {
  yield first;
  if (until === null || until.aborted) return;
  await new Promise((resolve) => until.addEventListener('abort', resolve, { once: true }));
}

async function readJson(body: AsyncIterable<Uint8Array>): Promise<unknown> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of body) {
    length += piece.length;
    if (length > maxBodyBytes) throw new GrpcError(grpcCode.invalidArgument, 'the request is too long');
    pieces.push(piece);
  }
  try {
    return length === 0 ? {} : JSON.parse(Buffer.concat(pieces).toString());
  } catch (error) {
    throw new GrpcError(grpcCode.invalidArgument, `the body is not valid JSON: ${(error as Error).message}`);
  }
}
