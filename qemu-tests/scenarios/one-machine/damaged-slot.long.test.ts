/**
 * A block of a confirmed slot is damaged. The machine starts its other slot, repairs the block, and returns.
 */
import { execFileSync } from 'node:child_process';
import t from 'tap';
import { getKey, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../../runtime/admin/protocol.ts';
import { partitionOf } from '../../rollback/sabotage.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { formingLimitSeconds, stageLab } from '../testing/stage.ts';
import { openUpdateSource } from '../testing/update-source.ts';

t.setTimeout(7_200_000);

const recipe = 'qemu-tests/scenarios/testing/updating-alone.yaml';
const image = openImage(await buildRecipe(recipe, { quiet: true }));
const lab = stageLab(t, image, {});
const source = await openUpdateSource(t, lab.directory);
await lab.addGateway(1, source.port);
// The recipe's 60 s are too short for a good version on a slow host.
(await source.prepare(recipe, '9.0.0', 'update: { healthSeconds: 600 }\n')).release();
const [machine] = (await lab.startMachines(1)) as [Machine];
const patiently = (what: string) => {
  t.comment(`waiting until ${what}`);
  return { what, limitSeconds: 1_800, pauseMilliseconds: 3_000, report: () => lab.report() };
};
const runsGood = (slot: string) =>
  waitUntil(patiently(`slot ${slot} runs, and is good`), async () => {
    const system = (await machine.request('update.status')) as SystemStatus;
    return system.slot === slot && system.state === 'good' ? system : null;
  });

await waitForCluster([machine], formingLimitSeconds);
await waitUntil(patiently('the update is requested'), () =>
  machine.request('update.rollout', { action: 'now' }),
);
await runsGood('b');
await putKey(machine, 'before', 'the damage');
// Only the repair may bring the version back.
await waitUntil(patiently('updates are paused'), () =>
  machine.request('update.rollout', { action: 'pause' }),
);
await machine.cutPower();
// The first block also has the UUID by which the initrd finds the slot.
const offset = partitionOf(image.file, 'root-b').firstLba * 512;
execFileSync('qemu-io', ['-c', `write -P 7 ${offset} 8192`, machine.diskFile]);
await machine.powerOn();

await t.test('the machine repairs itself', { timeout: 3_600_000 }, async (t) => {
  t.has((await runsGood('a')).other, { version: '9.0.0' }, 'the other slot takes over');
  t.has(await runsGood('b'), { version: '9.0.0', other: { state: 'good' } }, 'the repaired slot returns');
  t.equal(await getKey(machine, 'before'), 'the damage');
});
