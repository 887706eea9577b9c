import t from 'tap';
import { problemOf } from '../../base/problems/problem.ts';
import type { ChannelIndex } from '../../machine/updates/source/channel-index.ts';
import { empty } from '../../testing/empty.ts';
import { fc } from '../../testing/fast-check.ts';
import type { SystemFacts } from '../nodes/system-facts.ts';
import type { RolloutMachine, RolloutObservation } from './observation.ts';
import { planRollout, type RolloutPlan } from './plan-rollout.ts';
import { installLimitMilliseconds } from './plan-turn.ts';
import { firstState, type RolloutState, readState } from './state.ts';
import { returnLimitMilliseconds } from './step.ts';
import { inPhase, noFile, turnSchema } from './turn.ts';

const hash = 'a'.repeat(64);
const image = { name: 'kitchen', architecture: 'x86_64', target: 'cloud' };
const indexOf = (...versions: readonly string[]): ChannelIndex => ({
  format: 'trivet-index-1',
  channel: 'stable',
  number: 1,
  date: '2026-12-24T12:00:00Z',
  paused: false,
  withdrawn: [],
  versions: versions.map((version) => ({
    ...image,
    version,
    file: { path: `files/${hash}.update`, sizeBytes: 1, sha256: hash },
    share: 1,
    patches: [],
  })),
});
const facts = (version: string, change: Partial<SystemFacts> = {}): SystemFacts => ({
  ...image,
  version,
  state: 'good',
  other: null,
  problem: null,
  holds: null,
  source: null,
  ...change,
});
const machine = (name: string, change: Partial<RolloutMachine> = {}): RolloutMachine => ({
  name,
  isOnline: true,
  role: 'voter',
  isLeader: false,
  system: facts('1'),
  isCordoned: false,
  ...change,
});
const allWell = { baseline: {}, offline: [], foreign: {} };
const rules = { drainMilliseconds: 900_000, isStrict: false, settleMilliseconds: 600_000 };
const usual: RolloutObservation = {
  state: firstState,
  index: indexOf('1', '2'),
  clusterId: 'c',
  machines: [machine('a', { isLeader: true }), machine('b'), machine('c')],
  isHighlyAvailable: true,
  closedWindow: null,
  hasWindows: false,
  phaseMilliseconds: 0,
  health: [],
  verdicts: [],
  podsLeft: 0,
  refusal: null,
  rules,
};
const plan = (change: Partial<RolloutObservation>): RolloutPlan => planRollout({ ...usual, ...change });
const during = (
  phase: NonNullable<RolloutState['turn']>['phase'],
  system: SystemFacts,
  change: Partial<RolloutObservation> = {},
): RolloutPlan => {
  const turn = turnSchema.parse({ node: 'b', version: '2', file: noFile, phase, before: allWell });
  const machines = [machine('a'), machine('b', { system, isCordoned: phase !== 'install' }), machine('c')];
  return plan({ state: { ...firstState, turn }, machines, ...change });
};

t.test('planRollout updates spares and standbys first, and the leader last', async (t) => {
  const machines = [
    machine('a', { isLeader: true }),
    machine('b'),
    machine('c', { role: 'standby' }),
    machine('d', { role: 'spare' }),
  ];
  const order: string[] = [];
  for (let left = machines; left.length > 0;) {
    const { turn } = plan({ machines: left, isHighlyAvailable: true, hasWindows: true }).state;
    order.push(turn?.node ?? '');
    left = left.filter(({ name }) => name !== turn?.node);
  }
  t.same(order, ['d', 'c', 'b', 'a']);
});

t.test('planRollout says why no update begins', async (t) => {
  const two = usual.machines.slice(0, 2);
  const reasons: readonly (readonly [Partial<RolloutObservation>, RegExp])[] = [
    [{ index: null }, /not been read/],
    [{ index: indexOf('1') }, /No machine needs/],
    [{ index: { ...indexOf('2'), paused: true } }, /publisher has paused/],
    [{ state: { ...firstState, paused: true } }, /trivet update resume/],
    [{ isHighlyAvailable: false }, /not highly available/],
    [{ incompleteVolume: 'A volume has one copy.' }, /has one copy/],
    [{ closedWindow: 'It waits for the night.' }, /waits for the night/],
    [{ machines: two }, /updates\.windows/],
    [
      { machines: [...two, machine('c', { system: facts('1.5', { state: 'trial' }) })] },
      /c is trying a new version/,
    ],
  ];
  for (const [change, text] of reasons) {
    const { state, text: found } = plan(change);
    t.equal(state.turn, null);
    t.match(found, text);
  }
});

t.test('an operator can override the update windows, but not the need for high availability', async (t) => {
  const state = { ...firstState, startedByOperator: true };
  t.equal(plan({ state, closedWindow: 'closed' }).state.turn?.node, 'b');
  t.equal(plan({ state, machines: usual.machines.slice(0, 1) }).state.turn?.node, 'a');
  t.equal(plan({ state, isHighlyAvailable: false }).state.turn, null);
  t.equal(
    plan({ state, index: indexOf('1') }).state.startedByOperator,
    false,
    'the request of the operator ends when all machines are up to date',
  );
});

t.test('planRollout installs, drains, restarts, and waits until the machine is healthy', async (t) => {
  const installed = facts('1', { other: { version: '2', state: 'trial' } });
  t.equal(during('install', facts('1')).state.turn?.phase, 'install');
  t.match(during('install', installed), {
    state: { turn: { phase: 'drain' } },
    drain: /^b$/,
    uncordon: empty,
  });
  t.has(during('drain', installed, { podsLeft: 2 }), { state: { turn: { phase: 'drain' } }, drain: 'b' });
  t.match(during('drain', installed), {
    state: { turn: { phase: 'restart' } },
    drain: null,
    uncordon: empty,
  });
  t.match(during('restart', facts('2', { state: 'trial' })), { state: { turn: { phase: 'restart' } } });
  t.has(during('restart', facts('2')), { state: { turn: { phase: 'settle' } }, uncordon: ['b'] });
  t.match(during('settle', facts('2')), { state: { turn: { phase: 'settle' } } });
  const later = { times: { healthy: rules.settleMilliseconds } };
  t.equal(during('settle', facts('2'), later).state.turn, null);
  t.ok(during('settle', facts('2'), { ...later, isHighlyAvailable: false }).state.turn);
});

t.test('planRollout restarts a node after the drain limit, unless the rules are strict', async (t) => {
  const installed = facts('1', { other: { version: '2', state: 'trial' } });
  const late = {
    podsLeft: 1,
    refusal: 'The budget web refuses.',
    phaseMilliseconds: rules.drainMilliseconds,
  };
  t.match(during('drain', installed, late), { state: { turn: { phase: 'restart' } }, text: /budget web/ });
  const strict = { ...late, rules: { ...rules, isStrict: true } };
  t.equal(during('drain', installed, strict).state.turn?.phase, 'drain');
});

t.test('planRollout uncordons a drained node if it may no longer restart', async (t) => {
  const installed = facts('1', { other: { version: '2', state: 'trial' } });
  for (const change of [{ isHighlyAvailable: false }, { closedWindow: 'closed' }])
    t.has(during('drain', installed, change), { state: { turn: { phase: 'install' } }, uncordon: ['b'] });
});

t.test('planRollout does not try a failed version on any other machine', async (t) => {
  const failed = during('restart', facts('1', { other: { version: '2', state: 'failed' } }));
  t.has(failed, { state: { turn: null, failures: [{ version: '2', node: 'b' }] }, uncordon: ['b'] });
  t.match(failed.text, /trivet update now --retry/);
  t.equal(plan({ state: failed.state }).state.turn, null);
  t.equal(plan({ state: failed.state, index: indexOf('2', '3') }).state.turn?.version, '3');
  const lost = during('restart', facts('1'), { phaseMilliseconds: returnLimitMilliseconds + 1 });
  t.match(lost.state.failures, [{ reason: /did not return/ }]);
});

t.test('planRollout does not call a machine missing whose trial takes more than an hour', async (t) => {
  const late = { phaseMilliseconds: returnLimitMilliseconds + 1 };
  const { state } = during('restart', facts('2', { state: 'trial' }), late);
  t.match(state.failures, [{ reason: /did not become healthy within an hour/ }]);
});

t.test('planRollout does not continue while an updated spare is offline', async (t) => {
  const spare = machine('b', { role: 'spare', isOnline: false, system: facts('2') });
  const machines = [machine('a'), spare, machine('c'), machine('d')];
  const after = (offline: number) => during('settle', facts('2'), { machines, times: { offline } }).state;
  t.equal(after(rules.settleMilliseconds).turn?.node, 'b');
  t.match(after(returnLimitMilliseconds + 1), { turn: null, failures: [{ reason: /offline for an hour/ }] });
});

t.test('planRollout continues when a machine returns with the version after a long power loss', async (t) => {
  const { state } = during('restart', facts('1'), { phaseMilliseconds: returnLimitMilliseconds + 1 });
  const after = (change: Partial<RolloutMachine>) =>
    plan({ state, machines: [machine('a'), machine('b', change), machine('c')] }).state;
  t.equal(after({ system: facts('2'), isOnline: false }), state);
  t.equal(after({ system: facts('2', { state: 'trial' }) }), state);
  t.has(after({ system: facts('2') }).turn, { node: 'b', phase: 'settle' });
  t.same(after({ system: facts('2') }).failures, []);
});

t.test('planRollout forgets a failed version when all machines run a later one', async (t) => {
  const { state } = during('restart', facts('1', { other: { version: '2', state: 'failed' } }));
  t.equal(plan({ state }).state.failures.length, 1);
  const machines = usual.machines.map((one) => ({ ...one, system: facts('3') }));
  t.same(plan({ state, machines, index: indexOf('2', '3') }).state.failures, []);
});

t.test('planRollout skips a machine that cannot install the version', async (t) => {
  const full = facts('1', { problem: 'The disk is full.' });
  t.match(during('install', full).text, /The disk is full/);
  const { state } = during('install', full, { phaseMilliseconds: installLimitMilliseconds + 1 });
  t.match(state, { turn: null, skipped: [{ node: /^b$/, reason: 'The disk is full.' }] });
  t.equal(plan({ state }).state.turn?.node, 'c');
});

/** A simulated machine for the test below. */
interface Simulated {
  version: string;
  state: 'good' | 'trial';
  other: { version: string; state: string } | null;
  /** The number of steps until the machine runs again; 0 while it runs. */
  off: number;
  isCordoned: boolean;
}

t.test('in a random cluster, planRollout restarts one machine at a time, and the update ends', async (t) => {
  const property = fc.property(
    fc.integer({ min: 3, max: 6 }),
    fc.boolean(),
    fc.array(fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }), { minLength: 60, maxLength: 60 }),
    (count, isGood, draws) => {
      const cluster = Array.from({ length: count }, (): Simulated => {
        return { version: '1', state: 'good', other: null, off: 0, isCordoned: false };
      });
      const tried = new Set<number>();
      let state: RolloutState = firstState;
      let phaseSteps = 0;
      for (let step = 0; step < 400; step += 1) {
        const draw = draws[step] ?? 1;
        // Each step takes two minutes. During the first steps, machines lose power at random.
        const victim = cluster[Math.floor(draw * 10 * count) % count]!;
        if (draw < 0.1) restart(victim, isGood, tried, cluster.indexOf(victim));
        for (const each of cluster) each.off = Math.max(0, each.off - 1);
        for (const each of cluster) if (each.off === 0 && each.state === 'trial') each.state = 'good';
        const away = cluster.filter(({ off }) => off > 0).length;
        const before = state;
        const result = planRollout({
          ...usual,
          state,
          machines: cluster.map((each, i) => ({
            name: `n${i}`,
            isOnline: each.off === 0,
            role: i < 3 ? 'voter' : 'standby',
            isLeader: i === step % 3,
            isCordoned: each.isCordoned,
            system: facts(each.version, { state: each.state, other: each.other }),
          })),
          isHighlyAvailable: away === 0,
          phaseMilliseconds: phaseSteps * 120_000,
          times: { healthy: phaseSteps * 120_000 },
        });
        state = result.state;
        phaseSteps = state.turn?.phase === before.turn?.phase ? phaseSteps + 1 : 0;
        for (const name of result.uncordon) cluster[Number(name.slice(1))]!.isCordoned = false;
        if (result.drain !== null) cluster[Number(result.drain.slice(1))]!.isCordoned = true;
        const { turn } = state;
        const own = turn === null ? undefined : cluster[Number(turn.node.slice(1))];
        if (turn === null || own === undefined || own.off > 0) continue;
        if (turn.phase === 'install') own.other = { version: turn.version, state: 'trial' };
        if (turn.phase === 'restart' && own.other?.state === 'trial') {
          if (away > 0) throw new Error('a machine restarts although another one is away');
          restart(own, isGood, tried, cluster.indexOf(own));
        }
      }
      if (cluster.some(({ isCordoned }) => isCordoned)) throw new Error('a node remains cordoned');
      if (isGood && cluster.some(({ version }) => version !== '2')) throw new Error('a machine was left out');
      if (!isGood && tried.size > 1) throw new Error('the bad version was tried on several machines');
      return true;
    },
  );
  await t.resolves(fc.assert(property, { numRuns: 100 }));
});

/**
 * Restarts the machine. It then tries the version in its other slot, if that version is on trial. A bad
 * version is marked as failed, and the machine keeps its previous version.
 */
function restart(machine: Simulated, isGood: boolean, tried: Set<number>, number: number): void {
  machine.off = 2;
  if (machine.other?.state !== 'trial') return;
  tried.add(number);
  if (isGood) {
    const { version } = machine;
    machine.version = machine.other.version;
    machine.state = 'trial';
    machine.other = { version, state: 'good' };
  } else machine.other = { ...machine.other, state: 'failed' };
}

t.test(
  'planRollout does not restart a machine if, during its turn, the version is withdrawn, a lower one is pinned, or updates are paused',
  async (t) => {
    const installed = facts('1', { other: { version: '2', state: 'trial' } });
    for (const phase of ['install', 'drain'] as const) {
      const withdrawn = during(phase, installed, { index: { ...usual.index!, withdrawn: ['2'] } });
      t.match(withdrawn, { state: { turn: null }, drain: null, text: /withdrawn version 2/ });
      t.same(withdrawn.uncordon, phase === 'drain' ? ['b'] : []);
      const paused = during(phase, installed, { index: { ...usual.index!, paused: true } });
      t.equal(paused.state.turn?.phase, 'install');
      t.match(during(phase, installed, { state: { ...paused.state, pin: '1' } }), { state: { turn: null } });
    }
  },
);

t.test('a lasting regression fails the version, unless something else may be its cause', async (t) => {
  const subject = 'Deployment d/web';
  const down = problemOf('ApplicationDown', subject, { title: 'It is down.', namespace: 'd' });
  const before = { baseline: {}, offline: [], foreign: { [subject]: 1 } };
  const turn = turnSchema.parse({ node: 'b', version: '2', file: noFile, phase: 'settle' });
  const machines = [machine('a'), machine('b', { system: facts('2') }), machine('c')];
  const seen = { machines, health: [down], foreign: before.foreign, times: { regressed: 900_000 } };
  const after = (change: Partial<RolloutObservation>) =>
    plan({ ...seen, state: { ...firstState, turn: { ...turn, before } }, ...change });
  t.match(after({}).text, /failed on this site.*before b was updated: It is down/);
  const excuses: readonly Partial<RolloutObservation>[] = [
    { health: [{ ...down, isOfUplink: true }] },
    { health: null },
    { foreign: { [subject]: 2 } },
    { machines: [...machines, machine('d', { isOnline: false })] },
    { hasJustStarted: true },
    { trialMilliseconds: 3_600_000 },
  ];
  for (const excuse of excuses) t.equal(after(excuse).state.turn?.phase, 'settle');
});

t.test('a version that only a bystander has failed gets one more round, after the return', async (t) => {
  const subject = 'Deployment d/mine';
  const health = [problemOf('ApplicationDown', subject, { title: 'It is down.', namespace: 'd' })];
  const updated = [machine('a'), machine('b', { system: facts('2') }), machine('c')];
  const failing = (state: RolloutState, foreign: Record<string, number> = { [subject]: 1 }) => {
    const before = { ...allWell, foreign };
    const turn = turnSchema.parse({ node: 'b', version: '2', file: noFile, phase: 'settle', before });
    return plan({
      state: { ...state, turn },
      machines: updated,
      health,
      foreign,
      times: { regressed: 900_000 },
    }).state;
  };
  const verdicts = [{ origin: 'kitchen 2', outcome: 'undone', reason: '' }] as const;
  const later = (state: RolloutState, change: Partial<RolloutObservation> = {}) =>
    plan({ state, verdicts, index: null, times: { doubt: 900_000 }, ...change });
  const failed = failing({ ...firstState, offered: { ...image, version: '2', file: noFile } });
  t.equal(later(failed, { machines: updated }).state.retrying, null, 'a machine still runs it');
  const waiting = later(failed, { times: { doubt: 899_000 } }).state;
  t.equal(waiting.retrying, null, 'the bystander may still recover');
  const { state, request } = later(readState(JSON.stringify(waiting))!);
  t.has(request, { action: 'retry', origin: 'kitchen 2' });
  const second = later(state, { verdicts: [] }).state;
  t.equal(second.turn?.version, '2', 'the uploaded file is still offered');
  t.equal(later(failing(second)).state.retrying, null, 'the second failure is final');
  t.equal(later(failing(firstState, {})).state.retrying, null, 'so is that of the image’s own workload');
});

t.test('a return waits for the quorum and the volumes, and holds up no repair', async (t) => {
  const system = facts('2', { other: { version: '1', state: 'good' } });
  const machines = [machine('a'), machine('b', { system }), machine('c')];
  const verdicts = [{ origin: 'kitchen 2', outcome: 'undone', reason: '' }] as const;
  const after = (change: Partial<RolloutObservation>) => plan({ machines, verdicts, ...change });
  const onlyCopies = new Map([['b', 'd/data']]);
  t.has(after({ isHighlyAvailable: false, closedWindow: 'closed' }).state.returning, { node: 'b' });
  t.match(after({ onlyCopies }).text, /b waits to return.*only current copy/);
  t.match(
    after({ machines: machines.with(2, machine('c', { isOnline: false })) }).text,
    /cluster would stop/,
  );
  t.has(after({ onlyCopies, index: indexOf('2', '3') }).state.turn, { node: 'a', version: '3' });
});

t.test('a witness follows the other machines, with the image for its own board', async (t) => {
  const board = { architecture: 'arm64', target: 'raspberry-pi' };
  const ofBoard = indexOf('2', '3').versions.map((one) => ({
    ...one,
    ...board,
    file: { ...one.file, path: 'pi' },
  }));
  const index = { ...indexOf(), versions: [...indexOf('2').versions, ...ofBoard] };
  const site = (...versions: readonly string[]) => [
    machine('a', { isWitness: true, system: facts('1', { ...board, isWitness: true }) }),
    ...versions.map((version, at) => machine(`pc${at}`, { system: facts(version), isLeader: at === 1 })),
  ];
  t.has(plan({ index, machines: site('2', '1') }).state.turn, { node: 'pc1' });
  t.has(plan({ index, machines: site('2', '2') }).state.turn, {
    node: 'a',
    version: '2',
    file: { path: 'pi' },
  });
  t.equal(plan({ index: { ...index, versions: ofBoard }, machines: site('1', '1') }).state.turn, null);
  t.match(plan({ machines: site('2', '2') }).text, /witness a still runs version 1.*arm64 raspberry-pi/);
  const five = [...site('2', '2', '2'), machine('z', { isOnline: false })];
  t.match(plan({ index, machines: five }).text, /does not restart while the voter z is offline/);
});

const turnOfB = {
  node: 'b',
  version: '2',
  file: noFile,
  patch: null,
  phase: 'install',
  isFresh: true,
  isByHand: false,
  before: allWell,
} as const;
const withB = (change: Partial<RolloutMachine>): RolloutObservation => ({
  ...usual,
  machines: usual.machines.with(1, machine('b', change)),
});

t.test('a new leader that cannot read the source keeps the pause of the publisher', async (t) => {
  const installed = withB({ system: facts('1', { other: { version: '2', state: 'trial' } }) });
  const state = { ...firstState, turn: turnOfB, isIndexPaused: true };
  t.match(planRollout({ ...installed, state, index: null }).text, /waits .* The publisher has paused/);
  t.equal(planRollout({ ...installed, state }).drain, 'b', 'a newer index ends the pause');
});

t.test('the trial of a skipped machine counts when that machine returns', async (t) => {
  const skip = (isFresh: boolean): RolloutState =>
    planRollout({
      ...withB({ isOnline: false }),
      state: { ...firstState, turn: { ...turnOfB, isFresh } },
      phaseMilliseconds: installLimitMilliseconds + 1,
    }).state;
  const fellBack = withB({ system: facts('1', { other: { version: '2', state: 'failed' } }) });
  for (const turn of [null, { ...turnOfB, node: 'c' }]) {
    const { state } = planRollout({ ...fellBack, state: { ...skip(true), turn } });
    t.match(state, { failures: [{ node: /^b$/ }], skipped: empty });
    t.equal(planRollout({ ...fellBack, state }).state.turn, null);
  }
  const retried = planRollout({ ...fellBack, state: skip(false) });
  t.equal(
    planRollout({ ...fellBack, state: retried.state }).text,
    'b installs version 2.',
    'a failure from before the turn does not count',
  );
  const { state } = planRollout({ ...withB({ system: facts('2') }), state: skip(true) });
  t.has(state.turn, { node: 'b', phase: 'settle' });
  t.strictSame(state.skipped, []);
});

t.test('a skipped machine that returns with a version must prove it', async (t) => {
  const { state: skipped } = planRollout({
    ...withB({ isOnline: false }),
    state: { ...firstState, turn: turnOfB },
    phaseMilliseconds: installLimitMilliseconds + 1,
  });
  const health = [
    problemOf('ApplicationDown', 'Deployment d/shop', { title: 'The shop is down.', namespace: 'd' }),
  ];
  const returned = { ...withB({ system: facts('2') }), health };
  const turnOfC = { ...turnOfB, node: 'c' };
  for (const turn of [null, turnOfC, inPhase(turnOfC, 'drain')]) {
    const { state } = planRollout({ ...returned, state: { ...skipped, turn } });
    t.match(planRollout({ ...returned, state }).text, /^b runs version 2. The shop is down/);
  }
  for (const turn of [{ ...turnOfC, phase: 'restart' } as const, { ...turnOfC, isByHand: true }])
    t.equal(planRollout({ ...returned, state: { ...skipped, turn } }).state.turn?.node, 'c');
  const machines = returned.machines.with(2, machine('c', { system: facts('2') }));
  const { turn } = planRollout({ ...returned, machines, state: skipped }).state;
  t.strictSame([turn?.node, turn?.before], ['b', allWell], 'also as the second one');
  const all = machines.with(0, machine('a', { system: facts('2') }));
  const { state } = planRollout({ ...returned, machines: all, state: skipped });
  t.equal(state.turn?.before, 'unknown', 'an old baseline undoes no proven version');
});

for (const [phase, version] of [
  ['restart', '1'],
  ['settle', '2'],
] as const)
  t.test(
    `a machine that was off for an hour in the phase ${phase} must still prove its version`,
    async (t) => {
      const { state: failed } = planRollout({
        ...withB({ isOnline: false, system: facts(version) }),
        state: { ...firstState, turn: inPhase(turnOfB, phase) },
        phaseMilliseconds: returnLimitMilliseconds + 1,
        times: { offline: returnLimitMilliseconds + 1 },
      });
      t.has(failed, { turn: null, failures: [{ node: 'b' }] });
      const health = [
        problemOf('ApplicationDown', 'Deployment d/shop', { title: 'The shop is down.', namespace: 'd' }),
      ];
      const returned = { ...withB({ system: facts('2') }), health };
      const { state } = planRollout({ ...returned, state: readState(JSON.stringify(failed))! });
      t.match(planRollout({ ...returned, state }).text, /^b runs version 2. The shop is down/);
    },
  );

t.test('trivet update now goes on when a machine returns after hours', async (t) => {
  const away = { ...withB({ isOnline: false }), phaseMilliseconds: returnLimitMilliseconds + 1 };
  const requested = { ...firstState, startedByOperator: true, turn: inPhase(turnOfB, 'restart') };
  const failed = planRollout({ ...away, state: requested }).state;
  const { state } = planRollout({ ...away, state: failed });
  t.equal(state.startedByOperator, false, 'meanwhile, other versions keep to the windows');
  t.equal(planRollout({ ...withB({ system: facts('2') }), state }).state.startedByOperator, true);
});

t.test('a restart is called off until the machine has armed its slot', async (t) => {
  const phaseWith = (arming: SystemFacts['arming'], change: Partial<RolloutObservation>) =>
    during('restart', facts('1', { other: { version: '2', state: 'trial' }, arming }), change).state.turn
      ?.phase;
  for (const change of [{ index: { ...usual.index!, withdrawn: ['2'] } }, { closedWindow: 'closed' }])
    t.strictSame([phaseWith('staged', change), phaseWith('armed', change)], ['install', 'restart']);
});
