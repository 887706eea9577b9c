/** One of the two servers of `main.ts`, without TLS. It reports its use of CPU and memory to its parent. */
import http2 from 'node:http2';
import net, { type AddressInfo } from 'node:net';
import { budgetBytesFor, http2Limits } from '../../../kubernetes/apiserver/http/connection-limits.ts';
import { PeerBudget } from '../../../kubernetes/apiserver/http/peer-budget.ts';
import { Http2Connection } from '../../../kubernetes/apiserver/http2/connection.ts';

export interface Usage {
  readonly cpuMicroseconds: number;
  readonly residentBytes: number;
}

const object = Buffer.alloc(1024, 'x');
const headers = { 'content-type': 'application/json' };
const watches: { write(bytes: Buffer): unknown }[] = [];

/** `/watch` stays open, and gets one event for each request of `/change`. */
function answer(
  path: string | undefined,
  stream: { write(bytes: Buffer): unknown; end(bytes: Buffer): unknown },
) {
  if (path === '/watch') return void watches.push(stream);
  if (path === '/change') for (const watch of watches) watch.write(object);
  stream.end(object);
}

function openOwn(): net.Server {
  const budget = new PeerBudget(budgetBytesFor(512 * 2 ** 20));
  return net.createServer({ noDelay: true }, (socket) => {
    socket.on('error', () => {});
    new Http2Connection(
      socket,
      http2Limits,
      async (stream) => {
        stream.writeHead(200, headers);
        answer(stream.head.target, stream);
      },
      budget.open(socket),
    );
  });
}

function openNode(): net.Server {
  const { maxStreams, maxHeaderBytes, maxHeaderFields } = http2Limits;
  const settings = { maxConcurrentStreams: maxStreams, maxHeaderListSize: maxHeaderBytes };
  return http2
    .createServer({ settings, maxHeaderListPairs: maxHeaderFields })
    .on('stream', (stream: http2.ServerHttp2Stream, head) => {
      stream.on('error', () => {}).respond({ ':status': 200, ...headers });
      answer(head[':path'], stream);
    });
}

const server = process.argv[2] === 'trivet' ? openOwn() : openNode();
server.listen(0, '127.0.0.1', () => process.send!((server.address() as AddressInfo).port));
process.on('disconnect', () => process.exit());
process.on('message', (collects) => {
  if (collects) globalThis.gc!();
  const { user, system } = process.cpuUsage();
  process.send!({ cpuMicroseconds: user + system, residentBytes: process.memoryUsage.rss() } satisfies Usage);
});
