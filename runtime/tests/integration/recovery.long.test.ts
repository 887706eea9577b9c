import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { EnrolmentAnswer } from '../../admin/protocol.ts';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, untilHighlyAvailable } from './testing/test-cluster.ts';

t.test('a survivor without a quorum starts a new cluster on request, and the others join it', async (t) => {
  const [a, b, c] = await makeNodes(t, { size: 3 });
  if (!a || !b || !c) throw new Error('makeNodes returned too few nodes');
  const nodes = [a, b, c];
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  for (let n = 0; n < 20; n += 1) await a.put(`key-${n}`, `value-${n}`);
  const backup = path.join(a.directory, 'backup');
  t.match(await trivetAt(b).run(['backup', backup]), { code: 0, out: /complete and verified/ });
  t.match(await trivetAt(b).run(['backup', backup]), { code: 1, err: /exists already/ });
  t.match(
    await trivetAt(b).run(['recover']),
    { code: 1, err: /nothing to recover/ },
    'a recovery is not possible while there is a leader',
  );
  t.match(await trivetAt(b).run(['restore', backup, '--confirm', 'test']), {
    code: 1,
    err: /member of the cluster/,
  });

  await a.request('settings', { action: 'set', key: 'updates.automatic', value: false });
  t.match(await trivetAt(a).run(['nodes', 'close']), { code: 0 });
  await Promise.all([b.stop('SIGKILL'), c.stop('SIGKILL')]);
  await until('the remaining node has no leader', async () => (await a.status()).leader === null);
  const partial = await trivetAt(a).run(['backup', path.join(a.directory, 'partial'), '--json']);
  t.match(
    JSON.parse(partial.out),
    { quorum: false },
    'the output says that the backup was made without a quorum',
  );
  t.match(partial, { code: 1, err: /is incomplete/ }, 'a script notices that the volumes are missing');
  const complete = readFileSync(backup);
  t.match(await trivetAt(a).run(['backup', backup, '--force']), { code: 1, err: /was not replaced/ });
  t.ok(complete.equals(readFileSync(backup)), 'an incomplete backup replaces no earlier one');
  const plan = await trivetAt(a).run(['recover']);
  t.match(plan, {
    code: 1,
    out: /are lost for good/,
    err: /Nothing was done.*repeat the command with --confirm test/,
  });
  t.match(await trivetAt(a).run(['recover', '--confirm', 'other']), { code: 1, err: /--confirm test/ });
  t.ok(a.running);
  const before = await a.status();
  t.match(await trivetAt(a).run(['recover', '--confirm', 'test']), { code: 0, out: /begins a new cluster/ });
  await until('the agent has stopped', async () => !a.running);
  a.start();
  const { status: alone } = await untilLeading(loopbackCluster([a]));
  t.not(alone.clusterId, before.clusterId);
  t.same(
    alone.nodes.map((node) => node.name),
    [before.self.name],
  );
  for (let n = 0; n < 20; n += 1) t.equal(await a.get(`key-${n}`), `value-${n}`);
  await a.put('after', 'recovery');
  t.match((await trivetAt(a).run(['config', 'settings'])).out, /updates\.automatic.*false/);
  t.ok(readdirSync(a.dataDirectory).includes('replaced-1'), 'the recovered node keeps its old data');

  // Start the old members one after the other. If they ran together, they would form a quorum and keep the
  // old cluster running.
  for (const old of [b, c]) {
    old.start();
    await until('the agent of the old member stops', async () => !old.running);
    t.match(old.output, /joins the recovered cluster as a new node/);
    t.ok(
      existsSync(path.join(old.dataDirectory, 'replaced-1/state.db')),
      'the old member keeps its old data',
    );
    old.start();
    const { id } = await until(
      'it waits, because enrolment is still closed',
      async () => ((await a.request('nodes.enrolment', { action: 'list' })) as EnrolmentAnswer).applicants[0],
    );
    await a.request('nodes.enrolment', { action: 'approve', node: id });
  }
  const healed = await untilHighlyAvailable(nodes);
  t.equal(healed.clusterId, alone.clusterId);
  t.strictSame(
    healed.nodes.map(({ name }) => name).sort(),
    before.nodes.map(({ name }) => name).sort(),
    'all nodes keep the names to which their volumes refer',
  );
  t.equal(await c.get('after'), 'recovery');
});

t.test('a machine restores a backup as a new cluster, and refuses a damaged backup', async (t) => {
  const [source] = await makeNodes(t, { size: 1, expect: 1 });
  const fresh = await makeNodes(t, { size: 3 });
  const [first] = fresh;
  if (!source || !first) throw new Error('makeNodes returned too few nodes');
  source.start();
  await untilLeading(loopbackCluster([source]));
  for (let n = 0; n < 10; n += 1) await source.put(`key-${n}`, `value-${n}`);
  const file = path.join(source.directory, 'backup');
  t.match(await trivetAt(source).run(['backup', file]), { code: 0 });

  first.start();
  await until('the blank machine answers', async () => (await first.status()).self.state === 'blank');
  const bytes = readFileSync(file);
  const damaged = path.join(source.directory, 'damaged');
  writeFileSync(
    damaged,
    Buffer.concat([bytes.subarray(0, 5000), Buffer.from([bytes[5000]! ^ 1]), bytes.subarray(5001)]),
  );
  t.match(await trivetAt(first).run(['restore', damaged, '--confirm', 'test']), { code: 1, err: /damaged/ });
  t.match(await trivetAt(first).run(['restore', file]), { code: 1, err: /--confirm test/ });
  t.match(await trivetAt(first).run(['restore', file, '--check']), { code: 0, out: /complete and verified/ });
  t.ok(first.running);
  t.match(await trivetAt(first).run(['restore', file, '--confirm', 'test']), { code: 0 });
  await until('the agent has stopped', async () => !first.running);
  for (const node of fresh) node.start();
  const status = await untilHighlyAvailable(fresh);
  t.not(status.clusterId, (await source.status()).clusterId);
  t.equal(status.nodes.length, 3, 'no node of the old cluster is a member');
  for (const node of fresh) t.equal(await node.get('key-7'), 'value-7');
  t.ok(
    status.revision > 1_000_000_000,
    'the revision is higher than every revision of the old cluster, so that clients notice every change',
  );
});
