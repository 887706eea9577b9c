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
import { losePower, type PowerLoss } from './testing/power-losses.ts';
import { stageDirectory } from './testing/stage.ts';
import { openUpdateSource, type PreparedVersion } from './testing/update-source.ts';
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
t.plan(2);

/** With these lines the agent does not start, because it cannot create its socket in /proc. */
const crashing = 'update: { healthSeconds: 20 }\nagent: { admin: { socket: /proc/trivet.sock } }\n';
const seed = Number(process.env.TRIVET_SEED ?? Date.now() % 1_000_000);
const random = seededRandom(seed);

const lossesOfBadVersion: readonly PowerLoss[] = [
  { step: 'writing', victim: 'updating' },
  { step: 'installed', victim: 'other' },
  { step: 'trial', victim: 'updating' },
];
/** The first five hit the turn of the first machine. The last two hit those of the second and the third. */
const lossesOfGoodVersion: readonly PowerLoss[] = [
  { step: 'checking', victim: 'other' },
  { step: 'writing', victim: 'site' },
  { step: 'installed', victim: 'updating' },
  { step: 'trial', victim: 'other' },
  { step: 'kept', victim: 'updating' },
  { step: 'trial', victim: 'site' },
  { step: 'restarting', victim: 'updating' },
];

const source = await openUpdateSource(t, stageDirectory(t));
const one = await source.prepare(recipe, '1');
const two = await source.prepare(recipe, '2', crashing);
const three = await source.prepare(recipe, '3');
const site = await servePage(await startSite(t, openImage(one.imageFile), source));
const { machines, first, note } = site;

/** Releases the version, causes the losses, and follows the rollout to its end. */
async function releaseWithLosses(
  t: Test,
  version: PreparedVersion,
  losses: readonly PowerLoss[],
  isOver: (answer: RolloutAnswer) => boolean,
): Promise<RolloutAnswer> {
  const ending = new AbortController();
  const losing = losePower(machines, {
    losses,
    // The steps are shorter on a faster host.
    withinSeconds: site.formingSeconds / 15,
    random,
    signal: ending.signal,
    tell: (sentence) => note(t, `${sentence} (seed ${seed})`),
  });
  const followed = site.releaseNow(version).then(() => follow(t, site, isOver));
  const [answer, count] = await Promise.all([followed.finally(() => ending.abort()), losing]);
  t.equal(count, losses.length, 'all power losses came before the end of the rollout');
  return answer;
}

await t.test('a version whose agent crashes stops at the first machine, despite power losses', async (t) => {
  const writes = startWrites(machines, 'two');
  t.teardown(() => writes.stop());
  const failure = /Version 2 failed on .*, so no other machine installs it/;
  await releaseWithLosses(t as Test, two, lossesOfBadVersion, ({ problems }) =>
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
  const { problems } = await releaseWithLosses(t as Test, three, lossesOfGoodVersion, hasEnded('3'));
  t.same(problems, []);
  await expectWrites(t as Test, site, 'three', await writes.stop());
  await expectVersion(t as Test, site, '3');
});
