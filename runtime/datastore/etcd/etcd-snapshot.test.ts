/** Checks that a real etcd can start from the result of `etcdctl snapshot save`. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { freePorts } from '../../testing/free-ports.ts';
import { referenceProgram } from '../../testing/reference-program.ts';
import { until } from '../../testing/until.ts';
import { shortDirectory } from '../testing/etcd-face.ts';
import { etcdctl } from '../testing/etcdctl.ts';
import { openSoloStore } from '../testing/solo-store.ts';
import { startEtcdServer } from './server.ts';

t.setTimeout(180_000);

/** Restores the file with etcd's own tool, as an administrator would, and starts an etcd from it. */
async function startFrom(t: Test, file: string, directory: string): Promise<string> {
  const data = path.join(directory, 'restored');
  const restored = await etcdctl('unused:1', ['snapshot', 'restore', file, '--data-dir', data]);
  t.equal(restored.code, 0, restored.stderr);
  const [clientPort, peerPort] = await freePorts(2);
  const client = `http://127.0.0.1:${clientPort}`;
  const child = spawn(referenceProgram('etcd'), [
    '--data-dir',
    data,
    '--listen-client-urls',
    client,
    '--advertise-client-urls',
    client,
    '--listen-peer-urls',
    `http://127.0.0.1:${peerPort}`,
  ]);
  t.teardown(() => child.kill('SIGKILL'));
  await until(
    'the restored etcd is healthy',
    async () => (await etcdctl(client, ['endpoint', 'health'])).code === 0,
  );
  return client;
}

t.test(
  "a real etcd restores the current keys and the leases from a snapshot, but not the cluster's own keys",
  async (t) => {
    const directory = shortDirectory(t as Test);
    const { store } = await openSoloStore(t as Test, path.join(directory, 'data'));
    const socket = path.join(directory, 'etcd.sock');
    const server = await startEtcdServer({ store, socket });
    t.teardown(() => server.close());
    const put = (key: string | Uint8Array, value: string, lease = 0) =>
      store.transact({
        success: [{ operation: 'put', key: Buffer.from(key), value: Buffer.from(value), lease }],
      });
    await put(Uint8Array.of(0, 7), 'a secret of the cluster');
    await store.grantLease(77, 600);
    await put('leased', 'x', 77);
    for (let number = 0; number < 300; number += 1) await put(`k${number}`, 'v'.repeat((number * 37) % 900));
    await put('large', 'L'.repeat(1_000_000));
    const several = Array.from({ length: 20 }, (_, number) => ({
      operation: 'put' as const,
      key: Buffer.from(`together${number}`),
      value: Buffer.from(String(number)),
    }));
    await store.transact({ success: several });
    await put('gone', 'x');
    const { revision } = await store.transact({
      success: [{ operation: 'delete', key: Buffer.from('gone') }],
    });

    const file = path.join(directory, 'snapshot.db');
    const saved = await etcdctl(`unix:${socket}`, ['snapshot', 'save', file]);
    t.equal(saved.code, 0, saved.stderr);
    t.notOk(readFileSync(file).includes('a secret of the cluster'));
    const status = await etcdctl('unused:1', ['snapshot', 'status', file, '-w', 'json']);
    t.match(JSON.parse(status.stdout || '{}'), { revision });

    const endpoint = await startFrom(t as Test, file, directory);
    const readAll = async (from: string) => {
      const { stdout } = await etcdctl(from, ['get', '', '--from-key', '-w', 'json']);
      return JSON.parse(stdout);
    };
    const [here, there] = [await readAll(`unix:${socket}`), await readAll(endpoint)];
    t.equal(there.count, 322);
    t.same(there.kvs, here.kvs);
    t.equal(there.header.revision, revision, 'the restored store continues from the same revision');
    const lease = await etcdctl(endpoint, ['lease', 'timetolive', (77).toString(16), '--keys']);
    t.match(lease.stdout, /granted with TTL\(600s\).*\[leased\]/);
    t.match(await etcdctl(endpoint, ['put', 'new', 'one']), { code: 0 });
    t.match(await etcdctl(endpoint, ['defrag']), { code: 0 }, 'defragmentation can read every page');
  },
);

t.test('a real etcd can start from the snapshot of an empty store', async (t) => {
  const directory = shortDirectory(t as Test);
  const { store } = await openSoloStore(t as Test, path.join(directory, 'data'));
  const socket = path.join(directory, 'etcd.sock');
  const server = await startEtcdServer({ store, socket });
  t.teardown(() => server.close());
  const file = path.join(directory, 'snapshot.db');
  t.match(await etcdctl(`unix:${socket}`, ['snapshot', 'save', file]), { code: 0 });
  const endpoint = await startFrom(t as Test, file, directory);
  t.match(await etcdctl(endpoint, ['get', '', '--from-key']), { code: 0, stdout: '' });
});
