/**
 * PostgreSQL and SQLite go through random releases, rollbacks, power cuts and restores while clients write.
 * `TRIVET_STEPS` sets the number of steps. Each round has every kind of step once.
 */
import { writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import t, { type Test } from 'tap';
import type { ListReleases } from '../../../runtime/components/manifests/trial/requests.ts';
import { seededRandom } from '../../../runtime/raft/testing/seeded-random.ts';
import { until } from '../../../runtime/testing/until.ts';
import { DatabaseClient } from './testing/databases/client.ts';
import { manifestsOf, type Release } from './testing/databases/manifests.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const stepCount = Number(process.env.TRIVET_STEPS ?? 8);
const random = seededRandom(Number(process.env.TRIVET_SEED ?? 1));
const timeout = 600_000 + stepCount * 300_000;
t.setTimeout(timeout);

t.test('databases keep every acknowledged row', { ...withNodes, timeout }, async (t) => {
  const writing = new AbortController();
  const { up, trivet } = openWorkstation(t);
  t.teardown(() => writing.abort());
  const folder = t.testdir({
    'shop.yaml': `extends: ${import.meta.dirname}/testing/databases/databases.yaml\nedition: 2027\nmanifests: [all.yaml]\n`,
  });
  const run = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await trivet(...words);
    if (code !== 0) throw new Error(`trivet ${words.join(' ')}: ${out}${err}`);
    return out;
  };
  let good: Release = { number: 1, name: 'db-1' };
  let newest = 1;
  writeFileSync(`${folder}/all.yaml`, manifestsOf(good));
  const { ports } = await up(`${folder}/shop.yaml`, '--offline', '-p', '0:30080');
  const postgres = new DatabaseClient('postgres', ports[0]!.port);
  const clients = [postgres, new DatabaseClient('sqlite', ports[0]!.port)];
  for (const client of clients) await client.setUp();
  for (const client of clients) void client.keepWriting(writing.signal);

  const readVerdicts = async () =>
    (JSON.parse(await run('update', 'status', '--json')).releases as ListReleases[]).flatMap(
      ({ verdicts }) => verdicts,
    );
  const release = async (t: Test, changes: Partial<Release> = {}): Promise<void> => {
    const known = (await until('the releases are known', readVerdicts)).map(({ origin }) => origin);
    const next = { number: ++newest, name: good.name, ...changes };
    writeFileSync(`${folder}/all.yaml`, manifestsOf(next));
    const { err } = await trivet('up', `${folder}/shop.yaml`);
    const findVerdict = async () =>
      (await pause(3_000).then(readVerdicts)).find(
        ({ origin, outcome }) => !known.includes(origin) && !['trial', 'undoing'].includes(outcome),
      );
    const { outcome, unrepaired, reason } = await until(
      `the release has a verdict. ${err}`,
      findVerdict,
      240,
    );
    t.strictSame(
      [outcome, unrepaired],
      [next.isBroken ? 'undone' : 'passed', undefined],
      `verdict. ${reason}`,
    );
    if (!next.isBroken) good = next;
  };
  const renamed = () => ({ name: `db-${newest + 1}` });
  const steps = Object.entries<(t: Test) => Promise<void>>({
    'a changed setting': (t) => release(t),
    'a broken setting': (t) => release(t, { isBroken: true }),
    'a renamed Deployment': (t) => release(t, renamed()),
    'a renamed and broken Deployment': (t) => release(t, { ...renamed(), isBroken: true }),
    'a migration': async (t) => {
      await release(t, { migrates: true });
      for (const client of clients)
        t.strictSame(await client.ask(`SELECT count(*) FROM added_${newest}`), ['0']);
      t.match(await trivet('update', 'rollback'), { code: 1, err: /Job default.migrate has run/ });
    },
    'the rollback of a renaming': async (t) => {
      const before = good;
      await release(t, renamed());
      await run('update', 'rollback');
      good = before;
    },
    'a power cut': async () => {
      await run('machines', 'off', 'node-1');
      await run('machines', 'on', 'node-1');
    },
    'a backup and its restore': async () => {
      const saved = clients.map(({ acknowledged }) => [...acknowledged]);
      await run('backup', `${folder}/backup`, '--force', '--strict');
      const { clusterName } = JSON.parse(await run('status', '--json'));
      await run('restore', `${folder}/backup`, '--claim', 'default/data', '--confirm', clusterName);
      for (const [index, client] of clients.entries()) client.acknowledged = saved[index]!;
    },
  });
  const due: typeof steps = [];
  for (let count = 1; count <= stepCount && t.passing(); count += 1) {
    if (due.length === 0) due.push(...steps);
    const [title, act] = due.splice(Math.floor(random() * due.length), 1)[0]!;
    await t.test(`step ${count}: ${title}`, { timeout }, async (t) => {
      await act(t);
      for (const client of clients)
        t.strictSame(
          await client.inspect(),
          { missing: [], check: ['ok'] },
          `${client.name} has its ${client.acknowledged.length} rows`,
        );
      t.strictSame(await postgres.ask('SHOW cluster_name'), [String(good.number)], 'the good release runs');
    });
  }
});
