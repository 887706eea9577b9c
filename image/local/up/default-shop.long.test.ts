/**
 * PostgreSQL and SQLite on three nodes, with no setting but shorter timers, go through random steps while
 * customers buy. Each round has every step once. `TRIVET_STEPS` sets the number of steps.
 */
import t from 'tap';
import { seededRandom } from '../../../runtime/raft/testing/seeded-random.ts';
import { openShop } from './testing/default-shop/open-shop.ts';
import { type History, stepsOf } from './testing/default-shop/steps.ts';
import { withNodes } from './testing/up-cluster.ts';

const timeout = 7_200_000 + Number(process.env.TRIVET_STEPS ?? 0) * 300_000;
t.setTimeout(timeout);

t.test('each confirmed sale stays, with its price', { ...withNodes, timeout }, async (t) => {
  const good = { version: 1, programs: 1, tillFormat: 1, webFormat: 1, keys: 1 };
  const history: History = { good, newest: 1, chart: 1, plain: 1 };
  const shop = await openShop(t, good);
  const random = seededRandom(Number(process.env.TRIVET_SEED ?? 1));
  const steps = Object.entries(stepsOf(shop, history, random));
  const due: typeof steps = [];
  await Promise.all(shop.customers.map((one) => one.inspect()));
  for (let count = 1; count <= Number(process.env.TRIVET_STEPS ?? steps.length) && t.passing(); count += 1) {
    if (due.length === 0) due.push(...steps);
    const [title, act] = due.splice(Math.floor(random() * due.length), 1)[0]!;
    await t.test(`step ${count}: ${title}`, { timeout }, async (t) => {
      await act(t);
      const checks = shop.customers.map(async (customer) => {
        const { name, prices } = customer;
        const version = name === 'chart' || name === 'plain' ? history[name] : history.good.programs;
        t.strictSame(await customer.inspect(), { version, wrong: [] }, `${name} has ${prices.size} prices`);
      });
      await Promise.all(checks);
    });
  }
});
