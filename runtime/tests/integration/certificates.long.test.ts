/**
 * Runs agents as processes with certificates that are valid for a few seconds, and replaces the CA under
 * load.
 */
import t from 'tap';
import type { AuthorityAnswer } from '../../admin/protocol.ts';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const cluster = { name: 'test', secret: 'a secret for tests, long enough', expect: 3 };
const renewals = 20;

function renewalsOf(node: TestNode): number {
  return node.output.split('the certificate was renewed').length - 1;
}

async function ca(node: TestNode, action: 'status' | 'rotate'): Promise<AuthorityAnswer> {
  return (await node.request('ca', { action })) as AuthorityAnswer;
}

/** Starts to write keys through each node in turn. `end` stops the writes and returns their failures. */
function writeUnderWay(nodes: readonly TestNode[]) {
  const failures: string[] = [];
  let [writes, stopped] = [0, false];
  const ended = (async () => {
    for (; !stopped; writes += 1) {
      await nodes[writes % nodes.length]!.put(`key-${writes % 50}`, String(writes)).catch((error: unknown) =>
        failures.push(String(error)),
      );
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  })();
  const end = async () => {
    stopped = true;
    await ended;
    return { failures, writes };
  };
  return { end, count: () => writes };
}

t.test('a cluster renews certificates many times and replaces its CA without a failed write', async (t) => {
  const nodes = await makeNodes(t, {
    size: 4,
    more: { cluster: { ...cluster, certificateHours: 4 / 3600 } },
  });
  for (const node of nodes) node.start();
  await untilWhole(loopbackCluster(nodes));
  const before = await until('there is a CA', () => ca(nodes[0]!, 'status'));
  t.equal(before.waitingFor, null);
  const load = writeUnderWay(nodes);
  await until(`every certificate was renewed ${renewals / 2} times`, async () =>
    nodes.every((node) => renewalsOf(node) >= renewals / 2),
  );
  const rotated = await until('the new CA issues certificates', () => ca(nodes[1]!, 'rotate'));
  t.not(rotated.authority, before.authority);
  const after = await until('only the new CA is trusted', async () => {
    const now = await ca(nodes[2]!, 'status');
    return now.waitingFor === null ? now : null;
  });
  t.equal(after.authority, rotated.authority);
  await until(`every certificate was renewed ${renewals} times`, async () =>
    nodes.every((node) => renewalsOf(node) >= renewals),
  );
  await until('there were more than 100 writes', () => load.count() > 100);
  const { failures, writes } = await load.end();
  t.same(failures, [], `none of ${writes} writes failed`);
  for (const node of nodes) {
    await node.stop('SIGKILL');
    node.start();
  }
  await untilHighlyAvailable(nodes);
});

t.test(
  'a stopped node returns to its cluster after its certificate has expired and the CA was replaced',
  async (t) => {
    const nodes = await makeNodes(t, {
      size: 4,
      more: { cluster: { ...cluster, certificateHours: 6 / 3600 } },
    });
    for (const node of nodes) node.start();
    await untilWhole(loopbackCluster(nodes));
    const away = nodes[3]!;
    const { name } = await away.info();
    await away.stop('SIGTERM');
    const seen = Math.min(...nodes.slice(0, 3).map(renewalsOf));
    await ca(nodes[0]!, 'rotate');
    await until(
      'the others have the new CA',
      async () => (await ca(nodes[0]!, 'status')).waitingFor?.join() === name,
    );
    await t.rejects(ca(nodes[0]!, 'rotate'), /already taking over/);
    // Members renew their certificates at half of the lifetime. So when the others have renewed theirs four
    // times, the certificate of the stopped node has expired.
    await until('the certificate of the stopped node has expired', async () =>
      nodes.slice(0, 3).every((node) => renewalsOf(node) >= seen + 4),
    );
    away.start();
    await until(
      'the old CA is no longer trusted',
      async () => (await ca(nodes[0]!, 'status')).waitingFor === null,
    );
    t.ok(renewalsOf(away) > 0);
    await away.put('key', 'from the one that was away');
    t.equal(await nodes[0]!.get('key'), 'from the one that was away');
  },
);
