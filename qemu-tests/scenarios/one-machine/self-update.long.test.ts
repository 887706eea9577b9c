/**
 * A single machine updates itself from a web server, with a patch. Then it repairs a damaged block of the new
 * slot, and returns from a version whose agent does not start.
 */
import { execFileSync } from 'node:child_process';
import t from 'tap';
import { getKey, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { RolloutAnswer, SystemStatus } from '../../../runtime/admin/protocol.ts';
import { partitionOf } from '../../rollback/sabotage.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { formingLimitSeconds, stageLab } from '../testing/stage.ts';
import { openUpdateSource } from '../testing/update-source.ts';

t.setTimeout(10_800_000);

const updateLimitSeconds = 3_600;
const recipe = 'qemu-tests/scenarios/testing/updating-alone.yaml';
const image = openImage(await buildRecipe(recipe, { quiet: true }));
const lab = stageLab(t, image, {});
const source = await openUpdateSource(t, lab.directory);
await lab.addGateway(1, source.port);
const [machine] = (await lab.startMachines(1)) as [Machine];
await waitForCluster([machine], formingLimitSeconds);
await putKey(machine, 'before', 'the update');

const patiently = (what: string) => ({
  what,
  limitSeconds: 1_800,
  pauseMilliseconds: 3_000,
  report: () => lab.report(),
});
const ask = (action: 'now' | 'pause' | 'resume') =>
  waitUntil(patiently(`the machine takes the request ${action}`), () =>
    machine.request('update.rollout', { action }),
  );
const runsGood = (slot: string) =>
  waitUntil(patiently(`slot ${slot} runs, and is good`), async () => {
    const system = (await machine.request('update.status')) as SystemStatus;
    return system.slot === slot && system.state === 'good' ? system : null;
  });

/** Asks the machine to update itself, and waits until `isDone`. */
async function update(
  isDone: (system: SystemStatus, cluster: RolloutAnswer) => boolean,
): Promise<RolloutAnswer> {
  await ask('now');
  let last = '';
  return await waitUntil(
    {
      what: 'the update is over',
      limitSeconds: updateLimitSeconds,
      pauseMilliseconds: 3_000,
      report: () => `${last}\n${lab.report()}`,
    },
    async () => {
      const cluster = (await machine.request('update.rollout', { action: 'status' })) as RolloutAnswer;
      const now = [cluster.text, ...cluster.problems].join(' ');
      if (now !== last) t.comment(now);
      last = now;
      const system = (await machine.request('update.status')) as SystemStatus;
      return isDone(system, cluster) ? cluster : null;
    },
  );
}

await t.test('the machine installs a new version, and downloads only a patch', async (t) => {
  await source.publish(image.file);
  // The recipe's 60 s are too short for a good version on a slow host.
  (await source.prepare(recipe, '9.0.0', 'update: { healthSeconds: 600 }\n')).release();
  await update(({ version, state }) => version === '9.0.0' && state === 'good');
  t.equal(await getKey(machine, 'before'), 'the update');
  const downloads = [...source.downloadedBytes].filter(([file]) => file.startsWith('/files/'));
  t.comment(JSON.stringify(downloads));
  t.match(downloads, [[/\.patch$/, Number]]);
  t.equal(downloads.length, 1);
});

await t.test('the machine repairs a damaged slot', { timeout: 3_600_000 }, async (t) => {
  await putKey(machine, 'before', 'the damage');
  // Only the repair may bring the version back.
  await ask('pause');
  await machine.cutPower();
  // The first block also has the UUID by which the initrd finds the slot.
  const offset = partitionOf(image.file, 'root-b').firstLba * 512;
  execFileSync('qemu-io', ['-c', `write -P 7 ${offset} 8192`, machine.diskFile]);
  await machine.powerOn();
  t.has((await runsGood('a')).other, { version: '9.0.0' }, 'the other slot takes over');
  t.has(await runsGood('b'), { version: '9.0.0', other: { state: 'good' } }, 'the repaired slot returns');
  t.equal(await getKey(machine, 'before'), 'the damage');
  await ask('resume');
});

await t.test('the machine returns from a version whose agent does not start', async (t) => {
  // The agent cannot create its socket there.
  (await source.prepare(recipe, '9.1.0', 'agent:\n  admin: { socket: /proc/trivet.sock }\n')).release();
  const { problems } = await update((_, cluster) => cluster.problems.length > 0);
  t.match(problems, [/Version 9\.1\.0 failed on /]);
  t.has(await machine.request('update.status'), {
    version: '9.0.0',
    state: 'good',
    other: { state: 'failed' },
  });
});
