/** Rolls versions out to 1,000 simulated sites, with the default rules, signed indexes and sealed reports. */
import t, { type Test } from 'tap';
import { servePuts } from '../../../runtime/components/bucket/testing/put-server.ts';
import { readSourceKeys } from '../../builder/signing/source-keys.ts';
import { readSource } from '../testing/read-source.ts';
import { SimulatedFleet } from '../testing/simulated-fleet.ts';
import { Workshop } from '../testing/workshop.ts';
import { advanceRollout } from './advance-rollout.ts';
import { describeRollout, formatRollout } from './describe-rollout.ts';

t.setTimeout(600_000);

/** Runs the job once in each virtual hour. `seen` has the state of the sites at the end of each wave. */
async function rollOut(t: Test, fallsBack: (index: number) => boolean, breaksAfterWave = Infinity) {
  const w = new Workshop(t);
  const fleet = new SimulatedFleet(w.at('.'), (await servePuts(t)).address, 1_000);
  for (const [index, site] of fleet.sites.entries()) site.fallsBack = fallsBack(index);
  await w.publish([await w.build('1.1')], { share: 0 });
  const say = (text: string) => void t.fail(text);
  const options = {
    directory: w.source,
    channel: 'stable',
    keys: await readSourceKeys(w.keys),
    isDryRun: false,
    say,
  };
  const seen: { updated: number; fellBack: number }[] = [];
  for (let hour = 0; hour < 12; hour += 1) {
    const time = Date.UTC(2027, 0, 1, hour);
    await fleet.report(() => ({ time }));
    const read = async () => ({ ...(await fleet.read()), nowMilliseconds: time });
    const result = describeRollout(
      await advanceRollout({ version: '1.1', rules: {}, action: 'step' }, { ...options, read }),
    );
    const index = await readSource(w.source);
    // Only the sites that had the version before this wave break, so the current wave stays healthy.
    if (result.wave > breaksAfterWave && seen[result.wave - 1] === undefined)
      for (const site of fleet.sites) site.downOn = site.version === '1.1' ? '1.1' : null;
    for (const site of fleet.sites) site.update(index);
    seen[result.wave - 1] = {
      updated: fleet.sites.filter(({ version }) => version === '1.1').length,
      fellBack: fleet.sites.filter(({ hasFallenBack }) => hasFallenBack).length,
    };
    if (result.state === 'running') continue;
    t.comment(`after ${hour} hours: ${formatRollout(result).join('\n')}`);
    return { result, seen, index };
  }
  throw new Error('the rollout does not end');
}

t.test('1,000 sites take a version in four waves', { timeout: 300_000 }, async (t) => {
  const { result, seen } = await rollOut(t, () => false);
  t.equal(result.state, 'done');
  t.strictSame(
    seen.map(({ updated }, wave) => updated - (seen[wave - 1]?.updated ?? 0)),
    result.waves.map(({ total }) => total),
  );
  for (const [wave, expected] of [10, 100, 500].entries())
    t.ok(Math.abs(seen[wave]!.updated - expected) < 3 * Math.sqrt(expected), `about ${expected} sites`);
  t.equal(seen[3]?.updated, 1_000);
});

for (const remainder of [0, 1, 2, 3, 4]) {
  t.test(
    `a rollout stops in the first wave in which sites fall back: fifth ${remainder + 1}`,
    { timeout: 300_000 },
    async (t) => {
      const { result, seen, index } = await rollOut(t, (site) => site % 5 === remainder);
      t.has(result, { state: 'paused', wave: seen.findIndex(({ fellBack }) => fellBack > 0) + 1 });
      t.equal(index.versions[0]?.share, 0);
    },
  );
}

for (const wave of [1, 2])
  t.test(
    `no further wave opens if applications fail after wave ${wave} has passed`,
    { timeout: 300_000 },
    async (t) => {
      const { result, seen, index } = await rollOut(t, () => false, wave);
      t.has(result, { state: 'paused', wave: wave + 1 });
      t.match(result.text, `${seen[wave - 1]?.updated} broke after their update`);
      t.equal(index.versions[0]?.share, 0);
    },
  );
