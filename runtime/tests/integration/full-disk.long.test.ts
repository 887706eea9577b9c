/**
 * Runs agents as processes, some of them on a small disk. Tests which operations still work when the disk is
 * full. Also tests that a voter with a full disk is replaced.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, rmSync, statfsSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import type { TokensAnswer } from '../../admin/protocol.ts';
import { untilLeading, untilStatus } from '../../admin/testing/cluster-waits.ts';
import { mountSmallDisk, type SmallDisk } from '../../datastore/testing/small-disk.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

/**
 * Fills the disk until only this many bytes are free. On a real machine, logs can fill the disk.
 * Returns a function that frees the space again.
 */
function fill(directory: string, leftBytes: number): () => void {
  const file = path.join(directory, 'foreign');
  const { bavail, bsize } = statfsSync(directory);
  execFileSync('fallocate', ['-l', String(bavail * bsize - leftBytes), file]);
  return () => rmSync(file);
}

function smallDisk(t: Test): SmallDisk | null {
  const disk = mountSmallDisk(t, 128);
  if ('directory' in disk) return disk;
  t.pass(disk.reason, { skip: disk.reason });
  return null;
}

async function hasWholeBackup(node: TestNode): Promise<boolean> {
  const { id, header } = (await node.request('backup.open')) as {
    id: number;
    header: { sizeBytes: number; digest: string };
  };
  const hash = createHash('sha256');
  for (let offset = 0; offset < header.sizeBytes;) {
    const { data } = (await node.request('backup.piece', { id, offset })) as { data: string };
    const piece = Buffer.from(data, 'base64');
    hash.update(piece);
    offset += piece.length;
  }
  await node.request('backup.close', { id });
  return hash.digest('hex') === header.digest;
}

const secret = 'a secret for tests, long enough';

t.test('a voter with a full disk is replaced, and every node reports the reason', async (t) => {
  const disk = smallDisk(t);
  if (disk === null) return;
  const nodes = await makeNodes(t, {
    size: 4,
    moreOf: (index) => (index === 0 ? { dataDirectory: disk.directory } : {}),
    clusterOf: () => ({ name: 'test', secret, expect: 3 }),
  });
  const [small, ...others] = nodes as [TestNode, TestNode, TestNode, TestNode];
  // The first three become voters. The fourth one starts later, so it becomes the standby.
  for (const node of nodes.slice(0, 3)) node.start();
  await untilHighlyAvailable(nodes.slice(0, 3));
  nodes[3]?.start();
  const { id, name } = await small.info();
  const isVoter = async (witness: TestNode): Promise<boolean> =>
    (await witness.status()).nodes.some((node) => node.id === id && node.role === 'voter');
  await until('the standby has caught up, and the node with the small disk is a voter', async () => {
    const { nodes } = await small.status();
    return (await isVoter(small)) && nodes.some(({ role, lag }) => role === 'standby' && lag < 10);
  });
  const free = fill(disk.directory, 1024 * 1024);
  await until('the node with the full disk is no longer a voter', async () => !(await isVoter(others[0])));
  // A new leader knows of the disk only after the node's next report.
  const full = new RegExp(`^${name}: The disk is (nearly )?full`);
  await t.resolves(
    untilStatus(
      loopbackCluster(others),
      'the cluster is highly available, and warns of the disk',
      ({ highAvailability, warnings }) => highAvailability && full.test(warnings[0] ?? ''),
    ),
  );
  for (const node of nodes)
    await until('every node reports the full disk', async () =>
      (await node.status()).warnings.some((warning) => warning.includes(`${name}: The disk is`)),
    );
  await small.put('greeting', 'hello');
  free();
  await until('there are no warnings any more', async () => (await others[0].status()).warnings.length === 0);
});

t.test('on a full disk, large writes fail; deletions, small writes, settings and backups work', async (t) => {
  const disk = smallDisk(t);
  if (disk === null) return;
  mkdirSync(path.join(disk.directory, 'data'));
  let token = '';
  const [node, spare] = (await makeNodes(t, {
    size: 2,
    expect: 1,
    moreOf: (index) => (index === 0 ? { dataDirectory: path.join(disk.directory, 'data') } : {}),
    clusterOf: (index) => (index === 0 ? undefined : { name: 'test', token }),
  })) as [TestNode, TestNode];
  node.start();
  await untilLeading(loopbackCluster([node]));
  token = await until('the node has created a token', async () => {
    const answer = (await node.request('token', { action: 'create', role: 'spare' })) as TokensAnswer;
    return answer.created?.token ?? null;
  });
  spare.start();
  await until('a spare has joined', async () => (await spare.status()).nodes.length === 2);
  for (let i = 0; i < 20; i += 1) await node.put(`key-${i}`, 'x'.repeat(500_000));
  fill(disk.directory, 1024 * 1024);
  // Write a new key each time, because a write that replaces a value of the same size is accepted.
  let writes = 0;
  await until('a write that needs more space is refused with a reason', async () => {
    writes += 1;
    return node.put(`more-${writes}`, 'x'.repeat(100_000)).then(
      () => false,
      (error: Error) => /full|space/.test(error.message),
    );
  });
  t.equal(((await node.request('kv.del', { key: 'key-0' })) as { deleted: number }).deleted, 1);
  t.equal(await node.get('key-0'), null);
  t.match(
    await spare.request('kv.del', { key: 'key-2' }),
    { deleted: 1 },
    'the leader also accepts a deletion that comes from another node',
  );
  await node.put('key-1', 'an existing key is changed');
  t.ok(await hasWholeBackup(node));
  await node.request('settings', { action: 'set', key: 'datastore.historySeconds', value: 60 });
});
