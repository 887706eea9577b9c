/**
 * Limits for the connections of clients. These limits are the same as in kube-apiserver, so that existing
 * clients and proxies work. (k8s.io/apiserver/pkg/server/secure_serving.go, golang.org/x/net/http2/server.go)
 */
import { constants, type Http2Session, type SecureServerOptions, type ServerHttp2Session } from 'node:http2';

const maxStreams = 250;
const idleMilliseconds = 90_000;
const headersMilliseconds = 32_000;
const maxHeaderBytes = 1024 * 1024;
const streamWindowBytes = 64 * 1024;
/**
 * The maximum number of unfinished requests of a connection. This is the sum of two limits of Go's HTTP/2
 * server: `maxStreams` running requests, and four times as many waiting ones. If the client resets a request,
 * the request still counts until its handler ends.
 */
const maxUnfinished = 5 * maxStreams;
/**
 * Node.js refuses new requests on a connection that takes more memory than this. The limit is high enough for
 * the maximum of 250 streams, including their windows, headers and buffers of `pieceBytes` (send-bytes.ts).
 */
const sessionMegabytes = 1_000;

export const serverLimits = {
  settings: {
    maxConcurrentStreams: maxStreams,
    initialWindowSize: streamWindowBytes,
    maxHeaderListSize: maxHeaderBytes,
  },
  // Impersonation sends one header for each group.
  maxHeaderListPairs: 2_000,
  maxSessionMemory: sessionMegabytes,
  // A client ends a watch by resetting its stream, and may end many at once. So Node.js's limit on resets is
  // set too high to matter, and `maxUnfinished` applies instead.
  streamResetBurst: 1_000_000,
  streamResetRate: 1_000_000,
  maxSessionRejectedStreams: 10_000,
  // For HTTP/1.1. There is no time limit for a whole request: bodies have a timeout of their own, and uploads
  // that are forwarded to other servers have no timeout.
  keepAliveTimeout: idleMilliseconds,
  headersTimeout: headersMilliseconds,
  requestTimeout: 0,
  maxHeaderSize: maxHeaderBytes,
} satisfies SecureServerOptions & Record<string, unknown>;

/**
 * Sets the window of an HTTP/2 connection, and closes the connection after `idle` milliseconds without
 * requests. Node.js has no options for this.
 */
export function limitSession(session: ServerHttp2Session, idle = idleMilliseconds): void {
  // Make the connection's window as large as the windows of all its streams together, so that unread bodies
  // do not block other requests.
  session.setLocalWindowSize(maxStreams * streamWindowBytes);
  let open = 0;
  // All requests share one timer and one listener, because making them for each request would take time.
  const timer = setTimeout(() => open === 0 && session.close(), idle).unref();
  const onClosed = (): void => {
    open -= 1;
    if (open === 0 && !session.closed) timer.refresh();
  };
  session.on('stream', (stream) => {
    open += 1;
    stream.on('close', onClosed);
  });
  session.once('close', () => clearTimeout(timer));
}

const unfinished = new WeakMap<Http2Session, number>();

/**
 * Counts a request until the returned function is called. Closes a connection with more than `maxUnfinished`
 * requests.
 */
export function countRequest(session: Http2Session): () => void {
  const count = (unfinished.get(session) ?? 0) + 1;
  unfinished.set(session, count);
  if (count > maxUnfinished) session.destroy(undefined, constants.NGHTTP2_ENHANCE_YOUR_CALM);
  return () => unfinished.set(session, (unfinished.get(session) ?? 1) - 1);
}
