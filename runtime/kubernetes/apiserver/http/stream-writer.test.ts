import { EventEmitter } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { StreamWriter } from './stream-writer.ts';

/** A client that notes each write, and reads nothing while `isSlow` is true. */
class Client extends EventEmitter {
  readonly writes: string[] = [];
  readonly gone = new AbortController();
  readonly writer = new StreamWriter(this, this.gone.signal);
  isSlow = false;

  write(bytes: Uint8Array): boolean {
    this.writes.push(Buffer.from(bytes).toString());
    return !this.isSlow;
  }

  send(text: string): void | Promise<void> {
    return this.writer.write(Buffer.from(text));
  }
}

t.test('the pieces of one turn are written together at its end, for each client', async (t) => {
  const clients = [new Client(), new Client()];
  for (const text of 'ab') for (const client of clients) t.equal(client.send(text), undefined);
  t.same(clients[0]?.writes, []);
  await turn();
  for (const client of clients) {
    client.send('c');
    await client.writer.finish();
  }
  await turn();
  for (const { writes } of clients) t.same(writes, ['ab', 'c']);
});

t.test('a slow client stops the stream, and then gets all pieces in order', async (t) => {
  const client = new Client();
  client.isSlow = true;
  client.send('a');
  await turn();
  const waiting = client.send('b');
  const finished = client.writer.finish();
  t.equal(await Promise.race([waiting, finished, turn('blocked')]), 'blocked');
  t.same(client.writes, ['a']);
  client.isSlow = false;
  client.emit('drain');
  await Promise.all([waiting, finished]);
  t.same(client.writes, ['a', 'b']);
});

t.test('a stream that never waits cannot fill the memory while its client is slow', async (t) => {
  const client = new Client();
  client.isSlow = true;
  let pieces = 1;
  while (client.send('x'.repeat(1024)) === undefined) pieces += 1;
  t.equal(pieces, 16);
});

t.test('a stream ends when its client is gone, and nothing more is written', async (t) => {
  const client = new Client();
  client.isSlow = true;
  client.send('a');
  await turn();
  const waiting = client.send('b') as Promise<void>;
  client.gone.abort(new Error('gone'));
  await t.rejects(waiting, /gone/);
  t.throws(() => client.send('c'), /gone/);
  await turn();
  t.same(client.writes, ['a']);
});
