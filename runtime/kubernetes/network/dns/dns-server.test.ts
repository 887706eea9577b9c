/** Tests that one client cannot take the DNS server's memory or connections. */
import dgram from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import type { AnswerQuestion } from './answer-questions.ts';
import { withLength } from './ask-server.ts';
import { serveDns } from './dns-server.ts';

const question = withLength(Buffer.from('?'));

function listen(t: Test, protocol: 'udp' | 'tcp', answer: AnswerQuestion): Promise<number> {
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  return serveDns({ protocol, address: '127.0.0.1', port: 0 }, answer, ending.signal);
}

async function open(t: Test, port: number, localAddress = '127.0.0.1') {
  const socket = connect({ host: '127.0.0.1', port, localAddress }).on('error', () => {});
  t.teardown(() => void socket.destroy());
  await once(socket, 'connect');
  return socket;
}

t.test('a TCP client gets further answers only when it reads', async (t) => {
  let answered = 0;
  const port = await listen(t, 'tcp', async () => {
    answered += 1;
    return Buffer.alloc(60_000);
  });
  const socket = await open(t, port);
  socket.end(Buffer.concat(Array(2_000).fill(question)));
  await until('the server has begun', () => answered > 0);
  t.ok(answered < 1_000, `${answered} answers are in the kernel's buffers`);
  await once(socket.resume(), 'end');
  t.equal(socket.bytesRead, 2_000 * 60_002);
});

t.test('a client with many idle connections loses only its own', async (t) => {
  const port = await listen(t, 'tcp', async (message) => message);
  const earlier = await open(t, port, '127.0.0.2');
  const oldest = (await open(t, port)).resume();
  for (let count = 0; count < 250; count += 1) await open(t, port);
  for (const socket of [earlier, await open(t, port, '127.0.0.3')])
    t.same(await socket.end(question).toArray(), [question]);
  t.ok(oldest.readableEnded);
});

t.test('a UDP client with many unanswered questions does not affect others', async (t) => {
  let waiting = 0;
  const port = await listen(t, 'udp', async (message) =>
    String(message) === 'fast' ? message : new Promise(() => (waiting += 1)),
  );
  const [greedy, other] = [dgram.createSocket('udp4'), dgram.createSocket('udp4')];
  t.teardown(() => void [greedy.close(), other.close()]);
  greedy.bind(0, '127.0.0.1');
  other.bind(0, '127.0.0.2');
  for (let count = 0; count < 600; count += 1) {
    greedy.send('slow', port, '127.0.0.1');
    other.send('fast', port, '127.0.0.1');
    await once(other, 'message');
  }
  t.equal(waiting, 500);
});
