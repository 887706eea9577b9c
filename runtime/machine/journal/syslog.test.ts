import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import tls from 'node:tls';
import t, { type Test } from 'tap';
import { until } from '../../testing/until.ts';
import { connectSyslog } from './syslog-connection.ts';
import { formatSyslog, SyslogForwarder } from './syslog-forwarder.ts';

const entryOf = (number: number, MESSAGE: unknown = `message ${number}`) => ({
  __CURSOR: `s=a;i=${number}`,
  __REALTIME_TIMESTAMP: '1000',
  MESSAGE,
});

async function listen(t: Test, server: net.Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

function lifeOf(t: Test): AbortController {
  const life = new AbortController();
  t.teardown(() => life.abort());
  return life;
}

t.test('formatSyslog writes one line of limited length', async (t) => {
  const entry = {
    ...entryOf(1, [...Buffer.from('a\nb')]),
    SYSLOG_IDENTIFIER: 'x y',
    PRIORITY: '0',
    _PID: '7',
  };
  t.equal(formatSyslog(entry, 'n', 99), '<24>1 1970-01-01T00:00:00.001Z n x_y 7 - - a#012b');
  t.match(formatSyslog(entryOf(1, 'trivet: error: x'), 'n', 99), /^<27>/);
  t.match(formatSyslog(entryOf(1, 'äää'), 'n', 44), / - ä$/);
});

t.test(
  'the forwarder resumes at its cursor, outlasts a failing server, and counts lost messages',
  async (t) => {
    let isWorking = false;
    let received = '';
    const address = await listen(
      t,
      net.createServer((socket) =>
        isWorking ? socket.on('data', (data) => (received += data)) : socket.destroy(),
      ),
    );
    const cursorFile = `${t.testdir({ cursor: 's=a;i=1' })}/cursor`;
    const forwarder = new SyslogForwarder({
      settings: { server: `tcp://${address}` },
      cursorFile,
      settleMilliseconds: 200,
      async *follow(after, signal) {
        yield* [entryOf(1), entryOf(2), entryOf(6)].filter(({ __CURSOR }) => __CURSOR > (after ?? ''));
        if (!signal.aborted) await once(signal, 'abort');
      },
    });
    void forwarder.run(lifeOf(t).signal);
    t.match(await until('a warning', () => forwarder.warnings()[0]), address);
    isWorking = true;
    await until('the cursor is saved', () => readFileSync(cursorFile, 'utf8') === 's=a;i=6');
    t.match(received, /^.*message 2\n.* 3 messages left the journal.*\n.*message 6\n$/);
    t.strictSame(forwarder.warnings(), []);
  },
);

t.test('a server that does not read holds the sender back, until the connection is closed', async (t) => {
  const address = await listen(
    t,
    net.createServer((socket) => socket.unref()),
  );
  const life = lifeOf(t);
  const { send } = await connectSyslog({ server: `tcp://${address}` }, life);
  const sending = send('x'.repeat(2 ** 26)).then(() => life.signal.aborted);
  setTimeout(() => life.abort(), 50);
  t.equal(await sending, true);
});

t.test('UDP has one message in each datagram', async (t) => {
  const life = lifeOf(t);
  const server = createSocket({ type: 'udp4', signal: life.signal });
  await once(server.bind(0, '127.0.0.1'), 'listening');
  const { send } = await connectSyslog({ server: `udp://127.0.0.1:${server.address().port}` }, life);
  const [[datagram]] = await Promise.all([once(server, 'message'), send('one')]);
  t.equal(String(datagram), 'one');
});

t.test('TLS verifies the server, and counts the bytes of each message', async (t) => {
  const cwd = t.testdir({});
  const words =
    'req -x509 -newkey ed25519 -nodes -keyout key -subj /CN=a -addext subjectAltName=IP:127.0.0.1';
  const ca = execFileSync('openssl', words.split(' '), { cwd, encoding: 'utf8', stdio: 'pipe' });
  let received = '';
  const listener = tls.createServer({ cert: ca, key: readFileSync(`${cwd}/key`) }, (socket) =>
    socket.on('data', (data) => (received += data)).on('error', () => {}),
  );
  const server = `tls://${await listen(t, listener)}`;
  await t.rejects(connectSyslog({ server }, lifeOf(t)));
  await (await connectSyslog({ server, ca }, lifeOf(t))).send('ä');
  t.equal(await until('a message', () => received || null), '2 ä');
});
