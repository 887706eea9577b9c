import { Buffer } from 'node:buffer';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { GrpcSocket, type Method } from './grpc-socket.ts';

const encode = (text: string): Buffer => Buffer.from(text);
const decode = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const echo: Method<string, string> = { path: '/test.Test/Echo', encode, decode };
const hang: Method<string, string> = { path: '/test.Test/Hang', encode, decode };

/** Connects to a server that never answers `hang`. */
async function connect(t: Test) {
  const calls: grpc.ServerWritableStream<string, string>[] = [];
  const server = new grpc.Server();
  const answer: grpc.handleUnaryCall<string, string> = ({ request }, done) => done(null, request);
  const keep: grpc.handleServerStreamingCall<string, string> = (call) => void calls.push(call);
  server.register(echo.path, answer, encode, decode, 'unary');
  server.register(hang.path, keep, encode, decode, 'serverStream');
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  const socket = new GrpcSocket({ host: '127.0.0.1', port, maxMessageBytes: 1_024 });
  t.teardown(() => {
    socket.close();
    server.forceShutdown();
  });
  await socket.call(echo, 'hello');
  /** Returns the calls of `hang`. All calls share one connection, so they arrive before the echo. */
  const received = async () => {
    await socket.call(echo, 'hello');
    return calls;
  };
  return { socket, received };
}

const starts: Record<string, (socket: GrpcSocket, signal: AbortSignal) => Promise<unknown>> = {
  call: (socket, signal) => socket.call(hang, 'hello', { signal }),
  stream: (socket, signal) => socket.responses(hang, 'hello', { signal }).next(),
};

for (const [kind, start] of Object.entries(starts)) {
  t.test(`a ${kind} is not sent if its signal is already aborted`, async (t) => {
    const { socket, received } = await connect(t);
    await t.rejects(start(socket, AbortSignal.abort()), { code: 'cancelled', message: /Hang/ });
    t.equal((await received()).length, 0);
  });

  t.test(`a ${kind} also ends on the server if it is cancelled while it starts`, async (t) => {
    const { socket, received } = await connect(t);
    for (let microtasks = 1; microtasks <= 10; microtasks += 1) {
      const ending = new AbortController();
      const started = start(socket, ending.signal);
      for (let count = 0; count < microtasks; count += 1) await Promise.resolve();
      ending.abort();
      await t.rejects(started, { code: 'cancelled' });
    }
    await until('all calls have ended', async () => (await received()).every((call) => call.cancelled), 10);
  });
}
