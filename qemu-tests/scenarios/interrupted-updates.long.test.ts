/**
 * Three machines with an application update themselves from a web server: to a version whose agent does not
 * start, and then to a good one. Meanwhile they lose power ten times. `TRIVET_SEED` repeats the moments of an
 * earlier run.
 */
import t, { type Test } from 'tap';
import { askStatus } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { RolloutAnswer } from '../../runtime/admin/protocol.ts';
import { seededRandom } from '../../runtime/raft/testing/seeded-random.ts';
import { startWrites } from './testing/numbered-writes.ts';
import { losePower } from './testing/power-losses.ts';
import { stageDirectory } from './testing/stage.ts';
import { openUpdateSource } from './testing/update-source.ts';
import {
  expectVersion,
  expectWrites,
  follow,
  hasEnded,
  readSystems,
  recipe,
  servePage,
  startSite,
} from './testing/updating-site.ts';

t.setTimeout(21_600_000);

/** With these lines the agent does not start, because it cannot create its socket in /proc. */
const crashing = 'update: { healthSeconds: 20 }\nagent: { admin: { socket: /proc/trivet.sock } }\n';
const seed = Number(process.env.TRIVET_SEED ?? Date.now() % 1_000_000);
const random = seededRandom(seed);

const source = await openUpdateSource(t, stageDirectory(t));
const one = await source.prepare(recipe, '1');
const two = await source.prepare(recipe, '2', crashing);
const three = await source.prepare(recipe, '3');
const site = await servePage(await startSite(t, openImage(one.imageFile), source));
const { machines, first, note } = site;

/** Cuts the power `count` times while the rollout updates `turns` machines, and follows it to its end. */
async function followWithLosses(
  t: Test,
  { count, turns }: { readonly count: number; readonly turns: number },
  isOver: (answer: RolloutAnswer) => boolean,
): Promise<RolloutAnswer> {
  // A machine's installation and restart take longer than two first starts, on fast and on slow hosts.
  const withinSeconds = 2 * site.formingSeconds * turns;
  let losses = 0;
  const onLoss = (names: readonly string[]): void => {
    losses += 1;
    note(t, `power loss of ${names.join(', ')} (seed ${seed})`);
  };
  const followed = follow(t, site, isOver).then((answer) => {
    t.equal(losses, count, 'all power losses came before the end of the rollout');
    return answer;
  });
  await Promise.all([followed, losePower(machines, { count, withinSeconds, random, onLoss })]);
  return await followed;
}

await t.test('a version whose agent crashes stops at the first machine, despite power losses', async (t) => {
  const writes = startWrites(machines, 'two');
  t.teardown(() => writes.stop());
  await site.releaseNow(two);
  const failure = /Version 2 failed on .*, so no other machine installs it/;
  await followWithLosses(t as Test, { count: 3, turns: 1 }, ({ problems }) =>
    problems.some((problem) => failure.test(problem)),
  );
  await expectWrites(t as Test, site, 'two', await writes.stop());
  await expectVersion(t as Test, site, '1');
  const others = (await readSystems(site)).map(({ other }) => `${other?.version} ${other?.state}`);
  t.equal(others.filter((other) => other.startsWith('2')).join(), '2 failed', 'one machine has tried it');
  await waitUntil({ what: 'status shows the failure', limitSeconds: 360 }, async () =>
    (await askStatus(first))?.warnings.some((warning) => failure.test(warning)) ? true : null,
  );
});

await t.test('the cluster installs the next good version, despite power losses', async (t) => {
  const writes = startWrites(machines, 'three');
  t.teardown(() => writes.stop());
  await site.releaseNow(three);
  const { problems } = await followWithLosses(t as Test, { count: 7, turns: 3 }, hasEnded('3'));
  t.same(problems, []);
  await expectWrites(t as Test, site, 'three', await writes.stop());
  await expectVersion(t as Test, site, '3');
});
