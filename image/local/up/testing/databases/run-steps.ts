/**
 * Takes random steps, and asks the databases after each. Each round has every chosen step once.
 * `TRIVET_STEPS` sets the number of steps, and the default is one round.
 */
import type { Test } from 'tap';
import { seededRandom } from '../../../../../runtime/raft/testing/seeded-random.ts';
import { openDatabaseSite } from './open-site.ts';
import { type History, stepsOf } from './steps.ts';

export const timeout = 3_600_000 + Number(process.env.TRIVET_STEPS ?? 0) * 300_000;

export async function runSteps(t: Test, { hasSlots = false, chosen = /./ } = {}): Promise<void> {
  const history: History = { good: { number: 2, name: 'db-2' }, newest: 2, tables: new Map() };
  const site = await openDatabaseSite(t, history.good, hasSlots);
  const random = seededRandom(Number(process.env.TRIVET_SEED ?? 1));
  const steps = Object.entries(stepsOf(site, history, random)).filter(([title]) => chosen.test(title));
  const stepCount = Number(process.env.TRIVET_STEPS ?? steps.length);
  const due: typeof steps = [];
  for (let count = 1; count <= stepCount && t.passing(); count += 1) {
    if (due.length === 0) due.push(...steps);
    const [title, act] = due.splice(Math.floor(random() * due.length), 1)[0]!;
    await t.test(`step ${count}: ${title}`, { timeout }, async (t) => {
      await act(t);
      if (hasSlots && history.good.number !== history.newest) await site.untilLeft(history.newest);
      for (const client of site.clients) {
        t.strictSame(
          await client.inspect(),
          { missing: [], check: ['ok'] },
          `${client.name} has its ${client.acknowledged.length} rows`,
        );
        for (const [number, isExpected] of [...history.tables].slice(-2))
          t.equal(await client.hasTable(`added_${number}`), isExpected, `the migration of version ${number}`);
      }
      const running = await site.clients[0].ask('SHOW cluster_name');
      t.strictSame(running, [String(history.good.number)], 'the good release runs');
    });
  }
}
