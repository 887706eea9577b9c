import net from 'node:net';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { openLoopbackPort } from '../../base/loopback-port.ts';
import { enter } from './entrance.ts';
import { greetingOf } from './listeners.ts';

t.test('the entrance leads only to the offered ports of the named machine', async (t) => {
  const stop = new AbortController();
  t.teardown(() => stop.abort());
  const fingerprint = 'ab'.repeat(32);
  const api = await openLoopbackPort(stop.signal, (socket) =>
    socket.once('data', (bytes) => socket.end(bytes)),
  );
  const portOf = (service: string) => (service === 'api' ? { host: '127.0.0.1', port: api } : null);
  const port = await openLoopbackPort(stop.signal, (socket) => enter(socket, { fingerprint, portOf }));
  const send = (bytes: string) => {
    const socket = net.connect(port, '127.0.0.1');
    socket.write(bytes);
    return text(socket).catch(() => '');
  };
  t.equal(await send(greetingOf('fingerprint', '')), fingerprint);
  t.equal(await send(`${greetingOf('api', fingerprint)}hello`), 'hello');
  t.equal(await send(`${greetingOf('api', 'cd'.repeat(32))}hello`), '');
  t.equal(await send(`${greetingOf('dashboard', fingerprint)}hello`), '');
  t.equal(await send('GET / HTTP/1.1\r\nHost: site\r\n\r\n'), '');
});
