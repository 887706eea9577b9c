/**
 * Tests an agent with damaged files, a full disk, a wrong configuration or a port in use. It must report the
 * problem and the remedy, and must not lose data.
 */

import { execFileSync } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import t from 'tap';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, shareCluster, TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

const useCluster = await shareCluster(t);

async function startSingle(node: TestNode): Promise<void> {
  node.start();
  await until('the agent stores a key', async () => (await node.put('kept', 'yes')) > 0);
}

t.test('a second agent is refused on the same data directory, and the first continues', async (t) => {
  const [first, other] = (await makeNodes(t, { size: 2, expect: 1 })) as [TestNode, TestNode];
  await startSingle(first);
  const second = new TestNode(other.directory, {
    port: 0,
    addresses: [],
    expect: 1,
    more: { dataDirectory: first.dataDirectory },
  });
  second.start();
  t.equal(await second.ended(), 1);
  t.match(second.output, /Another agent is using .*: stop it first, or name another dataDirectory/);
  t.notMatch(second.output, /at .*\.ts:\d+/, 'the output contains no stack trace');
  t.equal(await first.get('kept'), 'yes');
});

t.test('an agent refuses the data directory of another cluster, and names that cluster', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  await startSingle(node);
  await node.stop('SIGTERM');
  const more = { cluster: { name: 'other', secret: 'a secret for tests, long enough', expect: 1 } };
  const confused = new TestNode(node.directory, { port: 0, addresses: [], more });
  confused.start();
  t.equal(await confused.ended(), 1);
  t.match(confused.output, /belongs to the cluster "test", but the configuration names "other"/);
  node.start();
  t.equal(await until('the restarted agent answers', () => node.get('kept')), 'yes');
});

t.test('an agent refuses a data directory with an unknown format', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  mkdirSync(node.dataDirectory, { recursive: true });
  writeFileSync(path.join(node.dataDirectory, 'format'), '99\n');
  node.start();
  t.equal(await node.ended(), 1);
  t.match(node.output, /was written by another version of Trivet \(format 99/);
});

t.test('the sole member of a cluster keeps its damaged data, and waits for an operator', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  const own = (name: string) => path.join(node.dataDirectory, name);
  const backup = path.join(node.directory, 'backup');
  await startSingle(node);
  await trivetAt(node).output(['backup', backup]);
  mkdirSync(own('pods/claims/v'), { recursive: true });
  for (const [index, name] of ['identity/key.pem', 'member.json', 'pki/node.crt'].entries()) {
    await node.stop('SIGTERM');
    const state = readFileSync(own('state.db'));
    if (name === 'pki/node.crt') rmSync(own(name));
    else writeFileSync(own(name), readFileSync(own(name), 'utf8').slice(0, 20));
    node.start();
    t.equal(await node.ended(), 1, name);
    t.match(node.output, new RegExp(`${name}.*is lost\\..*This node was the only member`));
    t.ok(state.equals(readFileSync(own(`damaged-${index + 1}/state.db`))));
    node.start();
    await until('status says what to do', async () =>
      JSON.stringify(await node.status()).includes('--without-volumes'),
    );
    const words = index === 1 ? ['recover'] : ['restore', backup, '--without-volumes'];
    const ended = node.ended();
    await trivetAt(node).output([...words, '--confirm', 'test']);
    await ended;
    node.start();
    await until('the agent stores a key', () => node.put('other', 'yes'));
    t.equal(await node.get('kept'), index === 1 ? null : 'yes');
  }
  t.strictSame(readdirSync(own('pods/claims')), ['v']);
});

t.test('an agent reports that its peer port is in use, and says what to do', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  const server = net.createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as net.AddressInfo;
  const blocked = new TestNode(node.directory, { port, addresses: [], expect: 1 });
  blocked.start();
  t.equal(await blocked.ended(), 1);
  t.match(
    blocked.output,
    /The peer port 127\.0\.0\.1:\d+ is in use by another program: stop it, or set peers\.port/,
  );
});

t.test('an agent reports an invalid configuration with file, line and field', async (t) => {
  const [node] = (await makeNodes(t, { size: 1 })) as [TestNode];
  const broken = new TestNode(node.directory, {
    port: 0,
    addresses: [],
    secret: 'short',
    more: { clutser: {} },
  });
  broken.start();
  t.equal(await broken.ended(), 1);
  t.match(broken.output, /config\.json, line \d+: cluster\.secret: must be at least 16 characters/);
  t.match(broken.output, /clutser: there is no such field; did you mean "cluster"/);
});

t.test('an agent drops invalid data on the peer port, and the cluster continues', async (t) => {
  const { nodes, status } = await useCluster();
  for (const member of status.nodes) {
    const [host, port] = member.address.split(':') as [string, string];
    for (const bytes of [
      Buffer.alloc(65536, 0xff),
      Buffer.from('GET / HTTP/1.1\r\n\r\n'),
      Buffer.from([0x16, 3, 1, 0xff, 0xff]),
    ]) {
      const socket = net.connect(Number(port), host);
      socket.on('error', () => {});
      socket.end(bytes);
      socket.resume();
      await new Promise((resolve) => socket.once('close', resolve));
    }
  }
  const first = nodes[0] as TestNode;
  await first.put('still', 'here');
  t.equal(await first.get('still'), 'here');
  await untilHighlyAvailable(nodes);
  t.ok(
    nodes.every((node) => node.running),
    'all agents are running',
  );
});

t.test(
  'an agent refuses writes while its disk is full, says so, and accepts them again later',
  { skip: process.getuid?.() === 0 ? false : 'mounting a small file system needs root' },
  async (t) => {
    const nodes = await makeNodes(t, { size: 1, expect: 1 });
    const [node] = nodes as [TestNode];
    mkdirSync(node.dataDirectory, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'trivet-test', node.dataDirectory]);
    t.teardown(async () => {
      await node.stop('SIGKILL');
      execFileSync('umount', [node.dataDirectory]);
    });
    await startSingle(node);
    const ballast = path.join(node.dataDirectory, 'ballast');
    fill(ballast);
    const refusal = await until('a write is refused', () =>
      node.put('big', 'x'.repeat(900_000)).then(
        () => null,
        (error: Error) => error,
      ),
    );
    // Either message is correct: the write may exceed the space limit of the datastore before the disk counts
    // as full.
    t.match(refusal.message, /disk is (nearly )?full|space limit of the datastore is reached/);
    t.match((await node.status()).warnings.join(), /disk is (nearly )?full/);
    t.equal(await node.get('kept'), 'yes', 'reads still work');
    execFileSync('rm', [ballast]);
    await until('writes work again', async () => (await node.put('after', 'space').catch(() => 0)) > 0);
    await node.stop('SIGKILL');
    node.start();
    t.equal(await until('the restarted agent answers', () => node.get('after')), 'space');
  },
);

t.test('a member with a damaged key returns as a new member after a restart', async (t) => {
  const { nodes } = await useCluster();
  const [victim, other] = nodes as [TestNode, TestNode];
  await other.put('kept', 'yes');
  await victim.stop('SIGKILL');
  writeFileSync(path.join(victim.dataDirectory, 'identity/key.pem'), 'not a key');
  victim.start();
  t.equal(await victim.ended(), 1);
  victim.start();
  t.equal(await until('the new member reads the cluster’s data', () => victim.get('kept')), 'yes');
});

t.test('a node with a damaged log returns as a new member, and no data is lost', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const [victim, other] = nodes as [TestNode, TestNode];
  for (let i = 0; i < 30; i += 1) await other.put(`k${i}`, 'x'.repeat(200));
  const oldId = (await victim.info()).id;
  await victim.stop('SIGKILL');
  damageLog(path.join(victim.dataDirectory, 'log'));
  victim.start();
  t.equal(await victim.ended(), 1);
  t.match(victim.output, /damaged.*joins its cluster as a new node/s);
  victim.start();
  await until('three voters are online again, and the old identity is offline', async () => {
    const seen = await victim.status();
    const voters = seen.nodes.filter((node) => node.role === 'voter' && node.online);
    const isOldOffline = seen.nodes.some((node) => node.id === oldId && !node.online);
    return seen.highAvailability && isOldOffline && voters.length === 3;
  });
  t.not((await victim.info()).id, oldId, 'the node has a new identity');
  t.equal(await victim.get('k29'), 'x'.repeat(200));
});

/** Writes until the file system is full. */
function fill(file: string): void {
  const handle = openSync(file, 'w');
  try {
    for (const size of [1024 * 1024, 4096]) {
      try {
        for (;;) writeSync(handle, Buffer.alloc(size));
      } catch {
        // No more blocks of this size fit. Fill the remaining space with the next smaller size.
      }
    }
  } finally {
    closeSync(handle);
  }
}

/** Overwrites three bytes in the written part of the log. */
function damageLog(directory: string): void {
  const names = readdirSync(directory).sort();
  const file = path.join(
    directory,
    names.find((name) => statSync(path.join(directory, name)).size > 4096) ?? '',
  );
  const handle = openSync(file, 'r+');
  writeSync(handle, Buffer.from([0xa5, 0x5a, 0xa5]), 0, 3, 1500);
  closeSync(handle);
}
