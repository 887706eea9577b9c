/** Limits how often idle agents wake up, which decides most of their CPU time. */
import t from 'tap';
import { bundleSite, loadBundle } from './bundle.ts';
import { planHistory } from './history/choose-plan.ts';
import type { Plan } from './history/plan.ts';

const calm = {
  ...planHistory(1),
  hasWitness: false,
  hasApplication: true,
  claim: null,
  layout: 'server',
  hasCronJob: false,
  versions: [],
  hazard: null,
  heartbeatMilliseconds: 100,
  certificateHours: 720,
  slowness: 1,
} satisfies Plan;

/** Timers a second of one agent. With other replicas, ten are the ticks of Raft. */
const budgets = [
  { machines: 1, timers: 9 },
  { machines: 3, timers: 19 },
];

t.setTimeout(300_000);

t.test('an idle agent fires few timers', async (t) => {
  const { countIdleTimers } = loadBundle(await bundleSite([]));
  for (const { machines, timers } of budgets) {
    const rates = await countIdleTimers({ ...calm, machines });
    t.equal(rates.length, machines);
    for (const rate of rates)
      t.ok(rate > 1 && rate <= timers, `${rate.toFixed(1)} of ${timers} timers a second`, {
        remedy: 'Let a change wake the loop, or poll with `repeat` in whole seconds, which share one timer.',
      });
  }
});
