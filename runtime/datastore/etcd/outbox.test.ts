/**
 * An etcd client sends all its calls over one connection. These tests check that one call does not block the
 * others.
 */
import { constants } from 'node:http2';
import path from 'node:path';
import t, { type Test } from 'tap';
import { shortDirectory } from '../testing/etcd-face.ts';
import { RawClient } from '../testing/raw-client.ts';
import { openSoloStore } from '../testing/solo-store.ts';
import { codec } from './messages.ts';
import { startEtcdServer } from './server.ts';

t.setTimeout(120_000);

async function startServer(t: Test): Promise<string> {
  const directory = shortDirectory(t);
  const { store } = await openSoloStore(t, path.join(directory, 'data'));
  const socket = path.join(directory, 'etcd.sock');
  const server = await startEtcdServer({ store, socket });
  t.teardown(() => server.close());
  return socket;
}

const all = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };

t.test('unread long responses and events do not block other calls on the connection', async (t) => {
  const socket = await startServer(t as Test);
  using writer = new RawClient(socket);
  const put = (key: string, size: number) =>
    writer.call('KV/Put', 'PutRequest', 'PutResponse', {
      key: Buffer.from(key),
      value: Buffer.alloc(size, 1),
    });
  for (let number = 0; number < 12; number += 1) await put(`k${number}`, 1_400_000);
  using client = new RawClient(socket);
  const ranges = Array.from({ length: 8 }, () => {
    const stream = client.open('KV/Range');
    stream.pause();
    stream.end(codec('RangeRequest').encodeFramed(all));
    return stream;
  });
  const watch = client.open('Watch/Watch');
  watch.pause();
  watch.write(codec('WatchRequest').encodeFramed({ createRequest: { ...all, startRevision: 1 } }));
  for (let number = 0; number < 20; number += 1) {
    const { count } = await client.call('KV/Range', 'RangeRequest', 'RangeResponse', {
      ...all,
      countOnly: true,
    });
    t.equal(Number(count), 12);
  }
  for (const stream of ranges) {
    let length = 0;
    for await (const piece of stream) length += (piece as Buffer).length;
    t.ok(length > 12 * 1_400_000, 'the response is complete when it is read later');
  }
  let told = 0;
  for await (const piece of watch) {
    told += (piece as Buffer).length;
    if (told > 12 * 1_400_000) break;
  }
  t.ok(told > 12 * 1_400_000, 'the watch delivers all events too');
});

t.test('a client can cancel many watches', async (t) => {
  const socket = await startServer(t as Test);
  using client = new RawClient(socket);
  for (let round = 0; round < 25; round += 1) {
    const ended = Array.from({ length: 100 }, () => {
      const stream = client.open('Watch/Watch');
      stream.write(codec('WatchRequest').encodeFramed({ createRequest: all }));
      stream.once('data', () => stream.close(constants.NGHTTP2_CANCEL));
      return new Promise((resolve) => stream.once('close', resolve));
    });
    await Promise.all(ended);
  }
  const { count } = await client.call('KV/Range', 'RangeRequest', 'RangeResponse', all);
  t.equal(Number(count), 0);
});
