/**
 * Runs agents as processes, and tests vouchers in two cases: the cluster has lost its quorum, or a machine
 * has lost its data.
 */
import { generateKeyPairSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import t from 'tap';
import type { VouchersAnswer } from '../../admin/protocol.ts';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import { formatBatchKey } from '../../cluster/vouchers/format/batch-key.ts';
import { issueVoucher } from '../../cluster/vouchers/format/voucher.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const batchKey = generateKeyPairSync('ed25519').privateKey;

function makeVoucher() {
  const fields = { kind: 'device', batch: '0a1b2c3d', cluster: 'test', name: null, serial: null } as const;
  return issueVoucher(batchKey, fields);
}

async function vouchers(node: TestNode, params: object): Promise<VouchersAnswer> {
  return (await node.request('vouchers', { ...params })) as VouchersAnswer;
}

/** Lists the vouchers. Repeats a failed request, because a new member does not know a leader immediately. */
function list(node: TestNode): Promise<VouchersAnswer> {
  return until('the vouchers are listed', () => vouchers(node, { action: 'list' }));
}

t.test(
  'a voucher works after a recovery, unless an operator has refused it or its machine was reset',
  async (t) => {
    const own = Array.from({ length: 3 }, makeVoucher);
    const lost = makeVoucher();
    const nodes = await makeNodes(t, {
      size: 4,
      clusterOf: (i) => ({
        name: 'test',
        secret: 'a secret for tests, long enough',
        expect: 3,
        voucher: [...own, lost][i]!.secretText,
        enrolment: { vouchers: [formatBatchKey(batchKey)] },
      }),
    });
    const [a, b, c, thief] = nodes as [TestNode, TestNode, TestNode, TestNode];
    for (const node of [a, b, c]) node.start();
    await untilHighlyAvailable(nodes);
    await vouchers(a, { action: 'refuse', id: lost.id });
    // The other two can commit the refusal alone. A read makes the survivor catch up.
    await a.get('any');
    await Promise.all([b.stop('SIGKILL'), c.stop('SIGKILL')]);
    await until('the remaining node has no leader', async () => (await a.status()).leader === null);
    await a.request('recover', { confirm: 'test' });
    await until('the agent has stopped', async () => !a.running);
    a.start();
    await untilLeading(loopbackCluster([a]));
    for (const old of [b, c]) {
      old.start();
      await until('the agent of the old member stops', async () => !old.running);
      old.start();
      await until(
        'the old member has joined again with its voucher',
        async () => (await old.status()).self.state === 'member',
      );
    }
    await untilHighlyAvailable([a]);
    const ids = await Promise.all([a, b, c].map(async (node) => (await node.info()).id));
    const after = await list(b);
    t.same(after.vouchers.flatMap(({ usedBy }) => usedBy ?? []).sort(), [...ids].sort());
    thief.start();
    await until('the machine with the refused voucher is not admitted', async () => {
      const { reason } = await thief.status();
      return reason?.includes(`${lost.id} of this machine was refused by a person`) ?? false;
    });
    // A factory reset gives the machine a new identity. Its voucher is used already, so an operator must
    // confirm that it is the same machine.
    const before = (await c.info()).id;
    await c.stop('SIGKILL');
    rmSync(c.dataDirectory, { recursive: true });
    c.start();
    await until('the machine reports which node used its voucher', async () =>
      ((await c.status()).reason ?? '').includes(`(node ${before})`),
    );
    await a.request('nodes.enrolment', { action: 'approve', node: (await c.info()).id });
    await until('the machine is admitted', async () => (await c.status()).self.state === 'member');
  },
);
