/**
 * Tests three machines that lose power in several ways. They boot like real machines, with firmware. A router
 * assigns their addresses, and an operator on the host sends requests through this router.
 */
import t, { type Test } from 'tap';
import { askInfo, onlineNodes, putKey, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { untilWhole } from '../../runtime/admin/testing/cluster-waits.ts';
import { loseLeader } from '../../runtime/admin/testing/lose-leader.ts';
import { checkApiFromHost } from './testing/check-api.ts';
import { qemuCluster } from './testing/qemu-cluster.ts';
import {
  calm,
  formingLimitSeconds,
  readKey,
  repairLimitSeconds,
  returnLimitSeconds,
  stageImage,
  stageLab,
} from './testing/stage.ts';

t.setTimeout(5_400_000);
const lab = stageLab(t, await stageImage(), { ...calm, direct: false });
const router = await lab.addGateway(3);
const machines = await lab.startMachines(3);
const [first, second, third] = machines as [Machine, Machine, Machine];

/** Returns the node ids, in the order of the machines. */
async function identities(): Promise<string[]> {
  return await Promise.all(machines.map(async (machine) => (await askInfo(machine)).id));
}

await t.test('three blank machines form a highly available cluster by themselves', async (t) => {
  const status = await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  t.equal(onlineNodes(status, 'voter').length, 3);
  t.equal(status.nodes.length, 3);
  t.equal(new Set(await identities()).size, 3, 'each machine has made its own identity');
  await waitUntil({ what: 'the first machine accepts a write', limitSeconds: repairLimitSeconds }, () =>
    putKey(first, 'story/first', 'written on the first'),
  );
  t.equal(await readKey(second, 'story/first'), 'written on the first');
  t.equal(await readKey(third, 'story/first'), 'written on the first');
});

await t.test(
  'two machines continue when the leader loses power, and the old leader returns with the same identity',
  async (t) => {
    const cluster = qemuCluster(machines);
    const whole = await untilWhole(cluster);
    const { leader } = whole;
    await loseLeader(
      cluster,
      whole,
      async ([one, other]) => {
        await waitUntil({ what: 'a survivor accepts a write', limitSeconds: repairLimitSeconds }, () =>
          putKey(one, 'story/while-away', 'written by the survivors'),
        );
        t.equal(await readKey(other, 'story/first'), 'written on the first', 'the key is still there');
      },
      returnLimitSeconds,
    );
    t.equal(await readKey(leader, 'story/first'), 'written on the first');
    t.equal(
      await readKey(leader, 'story/while-away'),
      'written by the survivors',
      'the old leader has received the write that it missed',
    );
  },
);

await t.test('a member shuts down cleanly and returns', async (t) => {
  const before = await identities();
  await third.powerOff();
  t.equal(third.isRunning, false);
  await waitUntil({ what: 'a remaining member accepts a write', limitSeconds: repairLimitSeconds }, () =>
    putKey(first, 'story/third-is-off', 'yes'),
  );
  await third.powerOn();
  await waitForHa(machines, { limitSeconds: returnLimitSeconds });
  t.strictSame(await identities(), before);
  t.equal(await readKey(third, 'story/third-is-off'), 'yes');
});

await t.test('kubectl on the host gets answers from each machine', (t) =>
  checkApiFromHost(t as Test, lab, router),
);
