/** Gives today's state of a rollout to the decisions of released versions, from the clone's history. */

import t from 'tap';
import { systemAnnotation } from '../../components/nodes/system-facts.ts';
import { encodeState, firstState } from '../../components/rollout/state.ts';
import { image } from '../../components/rollout/testing/model-machine.ts';
import { currentLeader, type Leader, ModelSite } from '../../components/rollout/testing/model-site.ts';
import { cutBusy, failuresAtAnyStep } from '../../components/rollout/testing/play-rollout.ts';
import { inPhase, noFile } from '../../components/rollout/turn.ts';
import { openReleased, withCommit } from './testing/released-code.ts';

t.setTimeout(300_000);

t.test(
  'a leader with 0.3.0 reads every state, and gives a failed version to no machine',
  withCommit('4475c1f'),
  async (t) => {
    const released = openReleased(t, '4475c1f');
    const { readState } = await released('components/rollout/state.ts');
    const { planRollout } = await released('components/rollout/plan-rollout.ts');
    const index = {
      withdrawn: [],
      versions: [{ ...image, version: '2', file: noFile, share: 1, patches: [] }],
    };
    const site = new ModelSite(3, 'late');
    const oldTurn = () => {
      const machines = site.machines.map(({ name, facts }) => ({
        name,
        isOnline: true,
        system: facts,
      }));
      const state = readState(encodeState(site.state));
      return planRollout({ state, index, machines, isHighlyAvailable: true, closedWindow: null, rules: {} })
        .state.turn;
    };
    t.has(oldTurn(), { version: '2' });
    site.offer('2');
    const afterFailure = new Set<unknown>();
    for (let step = 0; step < 120; step += 1) {
      site.step();
      const turn = oldTurn();
      if (site.state.failures.length > 0) afterFailure.add(turn);
    }
    t.strictSame([...afterFailure], [null]);
  },
);

t.test('members with 0.4.0 read the state and the facts, and lead', withCommit('d86bd6a'), async (t) => {
  const released = openReleased(t, 'd86bd6a');
  const { planRollout } = await released('components/rollout/plan-rollout.ts');
  const { Stopwatch } = await released('components/rollout/stopwatch.ts');
  const { readState } = await released('components/rollout/state.ts');
  const { factsIn } = await released('components/nodes/system-facts.ts');
  const published = (facts: unknown) =>
    factsIn({ metadata: { annotations: { [systemAnnotation]: JSON.stringify(facts) } } });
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

  const subject = { node: 'n0', version: '2', before: 'unknown' } as const;
  const turn = inPhase({ ...subject, file: noFile, patch: null, isByHand: false }, 'drain');
  const before = { baseline: {}, offline: [], foreign: {} };
  const absence = {
    ...subject,
    before,
    kind: 'absent',
    reason: '',
    isFresh: false,
    wasRequested: false,
  } as const;
  const state = { ...firstState, turn, failures: [absence], skipped: [absence] };
  const rewritten = currentLeader.readState(JSON.stringify(readState(encodeState(state))));
  t.strictSame(rewritten, state, 'an unknown baseline and an absence outlast a write of 0.4.0');

  for (const flaw of ['none', 'late'] as const) {
    const found = failuresAtAnyStep(3, flaw, (site) => cutBusy(site, 130), { leaderOf: () => old });
    t.ok(
      found.length > 0,
      `the simulation finds the fault of 0.4.0 after a long cut, with the flaw "${flaw}"`,
    );
  }
});
