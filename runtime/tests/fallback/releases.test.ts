/** Lets leaders of version 0.5.0 and of today take turns in random trials of releases. */
import assert from 'node:assert/strict';
import t from 'tap';
import {
  appliedRelease,
  firstTrialState,
  type ReleaseRecord,
  type TrialState,
  unprovenOf,
  verdictsOf,
} from '../../components/manifests/state/state.ts';
import { decodeState, encodeState } from '../../components/manifests/state/state-format.ts';
import type { TrialObservation } from '../../components/manifests/trial/observation.ts';
import { planTrial } from '../../components/manifests/trial/plan-trial.ts';
import { readRules } from '../../components/manifests/trial/read-rules.ts';
import { pick, seededRandom } from '../../raft/testing/seeded-random.ts';
import { openReleased, withCommit } from './testing/released-code.ts';

const { checks: _, ...rules } = readRules([]).rules;
const down = { subject: 'Deployment d/web', severity: 'critical', title: 'It is down.' } as const;

t.test('each version reads the other’s states, and decides the same', withCommit('a579bec'), async (t) => {
  const released = openReleased(t, 'a579bec');
  const { planTrial: planOld } = await released('components/manifests/trial/plan-trial.ts');
  const old = await released('components/manifests/trial/state-format.ts');
  const summarize = (state: TrialState) => [
    { ...state, trial: state.trial?.phase },
    appliedRelease(state),
    verdictsOf(state),
  ];
  const random = seededRandom(1);
  const reached = new Set<string>();
  let stored = encodeState(firstTrialState('c', releaseOf(1)));
  let version = 1;
  for (let step = 0; step < 2_000; step += 1) {
    if (random() < 0.12) version += pick(random, [1, 1, 1, -1]);
    const look = randomLook(random, releaseOf(version));
    // The previous release keeps a passed release only while a machine has its version in the other slot.
    const otherSlots = [appliedRelease(decodeState(stored)!).version];
    const ofOld = old.encodeState(
      planOld(old.stateSchema.parse(JSON.parse(stored)), {
        ...look,
        otherSlots,
        succeededTask: look.changingTask,
      }),
    );
    const next = planTrial(decodeState(stored)!, look);
    // The previous release has a shorter sentence for a Job that has run.
    const inOldWords = encodeState(next).replaceAll(', and may have changed data', '');
    const asRead = old.stateSchema.parse(JSON.parse(inOldWords));
    assert.deepEqual(summarize(asRead), summarize(decodeState(ofOld)!));
    assert.deepEqual(decodeState(encodeState(next))!, next);
    reached.add(`${next.trial?.phase ?? 'rest'}${unprovenOf(next) ? ', unproven' : ''}`);
    stored = pick(random, [ofOld, inOldWords]);
  }
  t.strictSame([...reached].sort(), [
    'prepare',
    'prepare, unproven',
    'prune',
    'rest',
    'stopped, unproven',
    'undo',
    'watch, unproven',
  ]);
});

function releaseOf(number: number): ReleaseRecord {
  const version = String(100 + number);
  return {
    id: version,
    origin: `shop ${version}`,
    version,
    rules,
    images: [],
    barrier: null,
    earlierRuns: [],
  };
}

function randomLook(random: () => number, offered: ReleaseRecord): TrialObservation {
  const action = pick(random, ['undo', 'retry', 'accept'] as const);
  return {
    offered,
    findings:
      random() < 0.7 ? [{ ...down, subject: `${down.subject}-${random()}`, isFinal: random() < 0.1 }] : [],
    wallMilliseconds: 0,
    progress: pick(random, [0, 1, 2]),
    templates: offered.id,
    succeededTasks: 0,
    changingTask: random() < 0.1 ? 'Job d/migrate' : null,
    runningTask: null,
    dropsObjects: random() < 0.5,
    isWorking: false,
    deadlineSeconds: 0,
    request: random() < 0.05 ? { id: String(random()), action, origin: offered.origin, reason: '' } : null,
    elapsedSeconds: pick(random, [30, 400]),
    ledSeconds: pick(random, [0, 500, 500]),
    restedSeconds: null,
    calmSeconds: 60,
    absent: random() < 0.1 ? ['n2'] : [],
    foreign: {},
    runs: [],
    changed: [],
    bystanders: [],
    spared: [],
    refusals: random() < 0.1 ? [down] : [],
    awaitedImage: null,
    awaitedBackup: null,
  };
}
