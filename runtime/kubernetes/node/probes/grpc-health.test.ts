import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import http2 from 'node:http2';
import net, { type AddressInfo } from 'node:net';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { askGrpcHealth } from './ask-probe.ts';

const serving = [0, 0, 0, 0, 2, 0x08, 0x01];

for (const [name, bytes, status, why] of [
  ['a huge answer', [0, 1, 0, 0, 0, 0], null, /larger than max/],
  ['endless answers', Array.from({ length: 5_000 }, () => serving).flat(), null, /more than one/],
  ['an error after the answer', serving, '13', /broken/],
  ['an unhealthy service', serving.with(-1, 2), '0', /NOT_SERVING/],
] as const) {
  t.test(`askGrpcHealth fails on ${name}, and closes the connection`, async (t) => {
    const server = http2.createServer().on('stream', (stream: http2.ServerHttp2Stream) => {
      stream.on('error', () => {}).resume();
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () =>
        stream.sendTrailers({ 'grpc-status': status ?? '', 'grpc-message': 'broken' }),
      );
      stream.write(Buffer.from(bytes));
      if (status !== null) stream.end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.match(await askGrpcHealth('127.0.0.1', (server.address() as AddressInfo).port, '', 20_000), why);
    await new Promise((resolve) => server.close(resolve));
  });
}

const emptySettings = [0, 0, 0, 4, 0, 0, 0, 0, 0];

for (const greeting of [[], emptySettings]) {
  t.test(
    `askGrpcHealth keeps no connection to a server that hangs after ${greeting.length} bytes`,
    async (t) => {
      const accepted: net.Socket[] = [];
      const server = net.createServer({ pauseOnConnect: true }, (socket) => {
        accepted.push(socket.unref().on('error', () => {}));
        socket.write(Buffer.from(greeting));
      });
      const opened: net.Socket[] = [];
      const note = (message: unknown) => void opened.push((message as { socket: net.Socket }).socket);
      subscribe('net.client.socket', note);
      t.teardown(() => {
        unsubscribe('net.client.socket', note);
        for (const socket of accepted) socket.destroy();
        server.close();
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      t.match(
        await askGrpcHealth('127.0.0.1', (server.address() as AddressInfo).port, '', 1_000),
        /^timeout/,
      );
      await until('the connection is closed', () => opened.every(({ destroyed }) => destroyed), 5);
    },
  );
}
