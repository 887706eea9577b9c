/** Gives today's state of a rollout to the decisions of the previous version, from the clone's history. */

import t from 'tap';
import { previousSystemFacts } from '../../base/previous-version.ts';
import { systemAnnotation } from '../../components/nodes/system-facts.ts';
import { currentLeader, type Leader, type ModelSite } from '../../components/rollout/testing/model-site.ts';
import { failuresAtAnyStep } from '../../components/rollout/testing/play-rollout.ts';
import { openReleased, withCommit } from './testing/released-code.ts';

t.setTimeout(300_000);

t.test('members with 0.5.0 read the state and the facts, and lead', withCommit('a579bec'), async (t) => {
  const released = openReleased(t, 'a579bec');
  const { planRollout } = await released('components/rollout/plan-rollout.ts');
  const { Stopwatch } = await released('components/rollout/stopwatch.ts');
  const { readState } = await released('components/rollout/state.ts');
  const { factsIn } = await released('components/nodes/system-facts.ts');
  const published = (facts: object | null) =>
    factsIn({
      metadata: { annotations: { [systemAnnotation]: JSON.stringify({ ...facts, ...previousSystemFacts }) } },
    });
  const old: Leader = {
    readState,
    Stopwatch,
    planRollout: (seen) =>
      planRollout({
        ...seen,
        machines: seen.machines.map((one) => ({ ...one, system: published(one.system) })),
      }),
  };
  const changeLeader = (site: ModelSite) => site.changeLeader();
  for (const flaw of ['none', 'boot', 'undone', 'late'] as const)
    for (const first of [0, 1]) {
      const leaderOf = (term: number) => (term % 2 === first ? old : currentLeader);
      t.strictSame(failuresAtAnyStep(3, flaw, changeLeader, { leaderOf }), [], `the flaw "${flaw}"`);
    }
});
