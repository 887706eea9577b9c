/**
 * A single machine updates itself from a web server, with a patch. Then it returns from a version whose agent
 * does not start.
 */
import t from 'tap';
import { version as ownVersion } from '../../../image/base/checkout.ts';
import { getKey, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { RolloutAnswer, SystemStatus } from '../../../runtime/admin/protocol.ts';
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

/** Asks the machine to update itself, and waits until `isDone`. */
async function update(
  isDone: (system: SystemStatus, cluster: RolloutAnswer) => boolean,
): Promise<RolloutAnswer> {
  await waitUntil({ what: 'the machine takes the request', limitSeconds: 300 }, () =>
    machine.request('update.rollout', { action: 'now' }).then(() => true),
  );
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
  await source.prepare(recipe, ownVersion);
  // The recipe's 60 s are too short for a good version on a slow host.
  (await source.prepare(recipe, '9.0.0', 'update: { healthSeconds: 600 }\n')).release();
  await update(({ version, state }) => version === '9.0.0' && state === 'good');
  t.equal(await getKey(machine, 'before'), 'the update');
  const downloads = [...source.downloadedBytes].filter(([file]) => file.startsWith('/files/'));
  t.comment(JSON.stringify(downloads));
  t.match(downloads, [[/\.patch$/, Number]]);
  t.equal(downloads.length, 1);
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
