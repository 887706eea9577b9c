import { text } from 'node:stream/consumers';
import t from 'tap';
import { openLoopbackPort } from '../loopback-port.ts';
import { connectTcp } from './connect.ts';

t.test('connectTcp passes a proxy, and keeps a greeting that comes with its answer', async (t) => {
  const stop = new AbortController();
  t.teardown(() => stop.abort());
  let [request, status] = ['', '200 OK'];
  const port = await openLoopbackPort(stop.signal, (socket) =>
    socket.once('data', (bytes) => {
      request = String(bytes);
      socket.end(`HTTP/1.1 ${status}\r\n\r\nSSH-2.0-relay\r\n`);
    }),
  );
  Object.assign(process.env, { HTTPS_PROXY: `http://ada:sesame@127.0.0.1:${port}`, NO_PROXY: 'none' });
  const connect = () => connectTcp({ host: 'relay.invalid', port: 443 }, stop.signal);
  t.equal(await text(await connect()), 'SSH-2.0-relay\r\n');
  t.match(request, /^CONNECT relay\.invalid:443 .*proxy-authorization: Basic /is);
  status = '403 Forbidden';
  await t.rejects(connect(), /^the proxy answers 403 Forbidden$/);
});
