/**
 * Gives three local nodes releases, backups and faults for hours, and checks that their use of resources
 * levels off. `TRIVET_MINUTES` sets the duration, `TRIVET_SEED` the random choices, and `TRIVET_SAMPLES` the
 * file for the samples.
 */
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { checkout } from '../../../image/base/checkout.ts';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { statusOf } from '../../admin/testing/test-cluster.ts';
import { type Random, seededRandom } from '../../raft/testing/seeded-random.ts';
import { startCustomers } from './customers.ts';
import { limitOf } from './limits.ts';
import { keptBackups, openSite, patiently, type Site } from './open-site.ts';
import { chores, faults, type Life, restoreLeader, type Step, settle, untilTrialEnds } from './steps.ts';
import { countInstances, findProgram, takeSample } from './take-sample.ts';
import { namesIn, type Sample, trendOf } from './trend.ts';

const minutes = Number(process.env.TRIVET_MINUTES ?? 120);
const seed = Number(process.env.TRIVET_SEED ?? 1);
const samplesFile = process.env.TRIVET_SAMPLES ?? path.join(checkout, 'out/long-lived.jsonl');
const timeout = (minutes + 45) * 60_000;
t.setTimeout(timeout);

t.test(`a site lives for ${minutes} minutes with the seed ${seed}`, { ...withNodes, timeout }, async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-long-lived-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const site = await openSite(t, directory);
  t.comment(`The logs are in ${site.paths.logs}, and the samples in ${samplesFile}`);
  const customers = await startCustomers(site);
  t.teardown(() => customers.stop());
  const life = { site, customers, random: seededRandom(seed), round: 0, versions: { offered: 1, good: 1 } };
  await untilTrialEnds(site);
  const listBackups = async (): Promise<unknown[]> => JSON.parse(await site.trivet('backups --json')).backups;
  await patiently('the first backup exists', async () => (await listBackups()).length > 0);
  await restoreLeader(life);
  await settle(life);
  const spared = findSpared(site);

  const { samples, censuses } = await live(t, life);

  checkTrends(t, samples, 'values');
  checkTrends(t, censuses, 'counts of objects');
  await customers.stop();
  for (const [name, { succeeded, failed }] of Object.entries(customers.attempts))
    t.comment(`${name}: ${succeeded.length} succeeded, ${failed.length} failed`);
  t.strictSame(await customers.findMissing(), { rows: [], messages: [] }, 'no acknowledged record is lost');
  t.strictSame(findSpared(site), spared, 'the spared programs have run all the time');
  await t.resolves(site.trivet('backups check'), 'the backups are intact');
  const backups = await listBackups();
  t.ok(backups.length > 0 && backups.length <= keptBackups, `${backups.length} backups are kept`);
  const expiry = await customers.readPublicExpiry();
  t.ok(expiry > Date.now(), 'the certificate from the ACME server has been renewed');
  t.ok(site.alerts.length > 0, `${site.alerts.length} alerts were sent`);
  t.ok(site.bucket.files.has('reports/shop.report'), 'the site has reported to its fleet');
});

function findSpared({ nodes: [first, second] }: Site) {
  return [findProgram(first, 'agent'), findProgram(first, 'helper'), findProgram(second, 'containerd')];
}

/** Takes a sample after each step, when the site has recovered. Each round has every step once. */
async function live(t: Test, life: Life) {
  const { site, customers } = life;
  const began = performance.now();
  const minute = () => Math.round((performance.now() - began) / 600) / 100;
  const samples: (Sample & { readonly isFirstLeading: boolean })[] = [];
  const censuses: Sample[] = [];
  const save = (sample: Sample) => appendFileSync(samplesFile, `${JSON.stringify(sample)}\n`);
  const take = async (name: string, step: Step): Promise<void> => {
    const failures = customers.attempts.visits.failed;
    const before = failures.length;
    // The run goes on after a failed step, if the site recovers.
    const choice = await step(life).catch(
      (error: Error) => void t.error(error, `minute ${minute()}, ${name}`),
    );
    await settle(life);
    const { leader, self } = await statusOf(site.cluster, site.nodes[0]);
    const values = await takeSample(site.nodes, site.kubectl);
    const sample = { minute: minute(), step: name, isFirstLeading: leader === self.id, values };
    samples.push(sample);
    save(sample);
    const memory = site.nodes.map((node) => Math.round(values[`${node.name} memory agent`]! / 2 ** 20));
    const title = `minute ${sample.minute}, ${name} (${choice ?? 'failed'}); agents have ${memory.join(', ')} MiB`;
    if (name in chores) t.strictSame(failures.slice(before), [], title);
    else t.pass(`${title}; ${failures.length - before} visits failed`);
  };
  mkdirSync(path.dirname(samplesFile), { recursive: true });
  writeFileSync(samplesFile, '');
  while (minute() < minutes) {
    life.round += 1;
    for (const [name, step] of shuffled(Object.entries({ ...chores, ...faults }), life.random)) {
      if (minute() >= minutes) break;
      await take(name, step).catch(async (cause: Error) => {
        t.comment(await site.trivet('status').catch(String));
        t.comment(await site.kubectl(['get', 'pods', '-A', '-o', 'wide']).catch(String));
        throw new Error(`minute ${minute()}, ${name}: ${cause.message}`, { cause });
      });
    }
    if (minute() >= minutes) break;
    await restoreLeader(life);
    await settle(life);
    const census = { minute: minute(), step: 'census', values: await countInstances(site.nodes[0]) };
    censuses.push(census);
    save(census);
    await settle(life);
  }
  const leading = samples.filter(({ isFirstLeading }) => isFirstLeading).length;
  t.ok(leading >= samples.length / 3, `the first node has led in ${leading} of ${samples.length} samples`);
  return { samples, censuses };
}

function shuffled<Item>(items: readonly Item[], random: Random): Item[] {
  const keyed = items.map((item) => ({ item, key: random() }));
  return keyed.sort((one, other) => one.key - other.key).map(({ item }) => item);
}

function checkTrends(t: Test, samples: readonly Sample[], subject: string): void {
  const trends = namesIn(samples).flatMap((name) => {
    const limit = limitOf(name);
    return limit === null ? [] : { name, ...trendOf(samples, name, limit) };
  });
  const { growing = [], level = [], tooShort = [] } = Object.groupBy(trends, ({ kind }) => kind);
  t.strictSame(growing, [], `${level.length} ${subject} level off, and none grows`);
  if (tooShort.length > 0)
    t.pass(`${tooShort.length} ${subject} are not judged`, { skip: 'needs a longer run' });
}
