/**
 * Tests a cluster that gets more machines, loses one, is partitioned, and refuses a machine with another
 * secret. The machines boot without firmware, which is faster.
 */
import t from 'tap';
import {
  askStatus,
  findLeader,
  onlineNodes,
  putKey,
  readStatus,
  waitForHa,
} from '../../image/local/qemu/lab/observe.ts';
import { startCluster } from '../../image/local/qemu/lab/testing/saved-machines.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { untilStatus } from '../../runtime/admin/testing/cluster-waits.ts';
import { qemuCluster } from './testing/qemu-cluster.ts';
import {
  calm,
  formingLimitSeconds,
  readKey,
  repairLimitSeconds,
  returnLimitSeconds,
  stageImage,
  stageLab,
  strangersImage,
  waitForConsole,
} from './testing/stage.ts';

t.setTimeout(7_200_000);
const image = await stageImage();
// Build before the machines start, because the build needs both processors.
const foreignImage = await strangersImage(t);
const lab = stageLab(t, image, { ...calm, direct: true });
const members = [...(await startCluster(lab, { image, count: 3, limitSeconds: formingLimitSeconds }))];
const [first] = members as [Machine];

await t.test('a fourth and a fifth machine join as standbys', async (t) => {
  members.push(...(await lab.startMachines(2)));
  const status = await waitForHa(members, { voters: 3, standbys: 2, limitSeconds: formingLimitSeconds });
  t.equal(status.nodes.length, 5);
  await putKey(first, 'story/five', 'there are five');
  t.equal(
    await readKey(members[4] as Machine, 'story/five'),
    'there are five',
    'the fifth machine reads the new key too',
  );
});

await t.test('a standby replaces a voter that loses power, and the old voter returns', async (t) => {
  const status = await waitForHa(members, { standbys: 2, limitSeconds: repairLimitSeconds });
  const leader = await findLeader(members, status);
  const lost = await findVoter(members.filter((machine) => machine !== leader));
  await lost.cutPower();
  const rest = members.filter((machine) => machine !== lost);
  const repaired = await waitForHa(rest, { voters: 3, standbys: 1, limitSeconds: repairLimitSeconds });
  t.equal(onlineNodes(repaired, 'voter').length, 3, 'three voters are online without the lost machine');
  await lost.powerOn();
  const again = await waitForHa(members, { voters: 3, standbys: 2, limitSeconds: returnLimitSeconds });
  t.equal(again.nodes.length, 5, 'the lost machine came back as the same member, not as a sixth one');
});

await t.test(
  'the other machines replace a disconnected leader, which becomes a follower after it is reconnected',
  async (t) => {
    const before = await waitForHa(members, { standbys: 2, limitSeconds: repairLimitSeconds });
    const leader = await findLeader(members, before);
    const others = members.filter((machine) => machine !== leader) as [Machine, ...Machine[]];
    lab.virtualSwitch.cut(leader.name);
    await untilStatus(
      qemuCluster(others),
      'the others have a new leader',
      (status) => status.leader !== null && status.leader !== before.leader,
    );
    await waitUntil({ what: 'the others accept a write', limitSeconds: repairLimitSeconds }, () =>
      putKey(others[0], 'story/cut', 'written without the old leader'),
    );
    await t.rejects(putKey(leader, 'story/alone', 'never'), 'the disconnected machine accepts no write');
    lab.virtualSwitch.join(leader.name);
    await waitForHa(members, { standbys: 2, limitSeconds: repairLimitSeconds });
    t.equal(await readKey(leader, 'story/cut'), 'written without the old leader');
    t.equal(await readKey(others[0], 'story/alone'), null);
  },
);

await t.test('members refuse a machine with another secret, and both sides report this', async (t) => {
  const stranger = await lab.addMachine({ image: foreignImage });
  await stranger.powerOn();
  await waitForConsole(stranger, /trivet: .*refused.*another enrolment secret/, returnLimitSeconds);
  t.pass('the stranger reports on its console that it was refused');
  await waitUntil(
    { what: 'a member names the machine that it refused', limitSeconds: repairLimitSeconds },
    async () =>
      members.some((machine) =>
        machine.console.lines.some((line) => /refused: .*wrong enrolment secret/.test(line)),
      )
        ? true
        : null,
  );
  t.pass('a member reports the refusal on its console');
  const warned = await waitUntil(
    { what: 'the status has a warning about the refused machine', limitSeconds: repairLimitSeconds },
    async () => {
      const answers = await Promise.all(members.map(askStatus));
      return (
        answers.find((answer) =>
          answer?.warnings.some((warning) => /wrong enrolment secret/.test(warning)),
        ) ?? null
      );
    },
  );
  t.equal(warned.nodes.length, 5, 'the refused machine is not a member');
  t.match(await readStatus(stranger), { clusterId: null, self: { state: 'blank' } });
});

/** Finds one of these machines whose agent is a voter. */
async function findVoter(machines: readonly Machine[]): Promise<Machine> {
  return await waitUntil({ what: 'a voter is found', limitSeconds: repairLimitSeconds }, async () => {
    for (const machine of machines) {
      const status = await askStatus(machine);
      if (status?.nodes.some((node) => node.id === status.self.id && node.role === 'voter')) return machine;
    }
    return null;
  });
}
