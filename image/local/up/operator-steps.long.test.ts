/**
 * Takes random operator steps on a real cluster. After each one, every record that nobody has erased must be
 * in its claim, or listed by `trivet volumes`. At the end, a pod reads all of them.
 * `TRIVET_SEED` repeats a run. `TRIVET_STEPS` is a number, and `TRIVET_ONLY` a list of the steps' names.
 */
import { setTimeout as pause } from 'node:timers/promises';
import t from 'tap';
import { seededRandom } from '../../../runtime/raft/testing/seeded-random.ts';
import { until } from '../../../runtime/testing/until.ts';
import { plainClaims, readInPod } from './testing/operator-steps/claims.ts';
import { Ledger, readHoldings, requireSame } from './testing/operator-steps/ledger.ts';
import { machineSteps } from './testing/operator-steps/machine-steps.ts';
import { openSite } from './testing/operator-steps/site.ts';
import { bringBack, type Run, unclaimed, volumeSteps, write } from './testing/operator-steps/volume-steps.ts';
import { withNodes } from './testing/up-cluster.ts';

const timeout = 7_200_000;
t.setTimeout(timeout);
const seed = Number(process.env.TRIVET_SEED ?? 1);
const count = Number(process.env.TRIVET_STEPS ?? 300);
const only = process.env.TRIVET_ONLY?.split(',');
const steps = { ...volumeSteps, ...machineSteps };

/** Deals the steps like cards, so that even the rarest one comes in each round of about 250. */
function* deal(random: Run['random']): Generator<string, never> {
  const deck = only ?? Object.entries(steps).flatMap(([name, [weight]]) => Array<string>(weight).fill(name));
  for (;;)
    for (const left = [...deck]; left.length > 0;) yield* left.splice(Math.floor(random() * left.length), 1);
}

async function settle(run: Run): Promise<void> {
  await run.site.untilWhole();
  const check = async () => {
    run.holdings = await readHoldings(run.site);
    run.ledger.check(run.holdings);
    return true;
  };
  // A check keeps the agents busy, so a failed one is not repeated at once.
  await until('all records can be had', () =>
    check().catch((error) => pause(500).then(() => Promise.reject(error))),
  );
}

t.test(`no record is lost in ${count} steps with the seed ${seed}`, { ...withNodes, timeout }, async (t) => {
  const parts = { site: await openSite(t), ledger: new Ledger(), random: seededRandom(seed) };
  const run: Run = { ...parts, holdings: [], sets: [], saved: new Map(), written: 0, hasAddon: false };
  await steps.changeManifests![1](run);
  for (const claim of plainClaims) await write(run, claim);
  await settle(run);
  const names = deal(seededRandom(seed));
  for (let taken = 0, idle = 0; taken < count && idle < count * 10;) {
    const [name, began] = [names.next().value, performance.now()];
    const attempt = async () => (await steps[name]![1](run)) !== false && settle(run);
    const result = await attempt().catch(async (error: Error) => {
      t.comment(await run.site.trivet('volumes').catch(String));
      t.comment(await run.site.kubectl(['get', 'nodes,pv,pvc,pods', '-A', '-o', 'wide']).catch(String));
      throw new Error(`step ${taken + 1}, ${name}: ${error.message}`);
    });
    if (result === false) idle += 1;
    else t.pass(`step ${++taken}: ${name}, ${Math.round(performance.now() - began)} ms`);
  }
  const read = new Set<string>();
  for (const holding of unclaimed(run)) await bringBack(run, holding, `last/${holding.id}`);
  for (const [claim, records] of run.ledger.claims) {
    requireSame(claim, await readInPod(run.site, claim), records);
    for (const record of records) read.add(record);
  }
  t.strictSame(
    read,
    run.ledger.owed,
    `pods have read the ${read.size} of ${run.written} records that are left`,
  );
});
