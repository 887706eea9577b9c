import t from 'tap';
import type { SystemStatus } from '../../admin/protocol.ts';
import type { ChannelIndex } from '../../machine/updates/source/channel-index.ts';
import type { SystemFacts } from '../nodes/system-facts.ts';
import type { RolloutMachine, RolloutObservation } from './observation.ts';
import { planRollout } from './plan-rollout.ts';
import { serveCopy } from './shared-update.ts';
import { blankOfferOf } from './site-version.ts';
import { firstState, type RolloutState } from './state.ts';
import { wholeSite } from './turn.ts';

const image = { name: 'shop', architecture: 'x86_64', target: 'cloud' };
const [plain, encrypted] = [
  { sha256: 'a'.repeat(64), sizeBytes: 1 },
  { sha256: 'b'.repeat(64), sizeBytes: 1, encryptedFor: 'key' },
];
const machine = (name: string, version: string, facts: Partial<SystemFacts> = {}): RolloutMachine => ({
  name,
  isOnline: true,
  role: 'voter',
  isLeader: false,
  isCordoned: false,
  system: {
    ...image,
    version,
    state: 'good',
    other: null,
    problem: null,
    holds: null,
    source: null,
    ...facts,
  },
});
const updated = machine('a', '2', { protocol: 2, copies: [encrypted, plain] });
const goal = { name: 'shop', version: '2', isWithdrawn: false };
const index = { paused: false, withdrawn: [], versions: [] } as unknown as ChannelIndex;
const plan = (
  late: RolloutMachine,
  state: Partial<RolloutState> = {},
  more: Partial<RolloutObservation> = {},
) =>
  planRollout({
    state: { ...firstState, goals: [goal], ...state },
    index: null,
    withoutIndex: '',
    clusterId: 'c',
    machines: [updated, late],
    isHighlyAvailable: false,
    closedWindow: null,
    hasWindows: false,
    phaseMilliseconds: 0,
    health: [],
    verdicts: [],
    podsLeft: 0,
    refusal: null,
    rules: { drainMilliseconds: 0, isStrict: false, settleMilliseconds: 0 },
    ...more,
  }).state;
const late = machine('b', '1');

t.test('a late machine gets the copy that its key can read, even in a site of two', async (t) => {
  t.has(plan(late).turn, { node: 'b', version: '2', file: { sha256: plain.sha256 } });
  t.has(plan(machine('b', '1', { keyFingerprint: 'key' })).turn, { file: { sha256: encrypted.sha256 } });
  t.has(plan({ ...late, isWitness: true }).turn, { node: 'b' });
  t.equal(plan(late, {}, { hasWindows: true, closedWindow: 'It is day.' }).turn, null);
  t.has(plan(machine('b', '3')), { turn: null }, 'no machine is downgraded');
});

t.test(
  'a version becomes the goal when the site has gone on with it, and not after its failure',
  async (t) => {
    t.strictSame(plan(late, { goals: [] }).goals, []);
    t.strictSame(plan({ ...late, isOnline: false }, { goals: [] }).goals, [goal]);
    const failures = [{ kind: 'regressed' as const, node: wholeSite, version: '2', reason: '', undoId: '' }];
    t.strictSame(plan(late, { failures }).goals, []);
  },
);

t.test('what holds a late machine back is recorded for the status', async (t) => {
  const withdrawn = { knownIndex: { ...index, withdrawn: ['2'] } };
  const ahead = { machines: [machine('a', '2', { protocol: 3, copies: [plain] }), late] };
  for (const [state, reason] of [
    [plan(late, { paused: true }), /paused/],
    [plan(late, { pin: '1' }), /pinned/],
    [plan(late, {}, withdrawn), /withdrawn/],
    [plan(late, {}, ahead), /skip a release.*protocol 2/],
    [plan(machine('b', '1', { architecture: 'arm64' })), /for arm64 cloud.*--all/],
  ] as const)
    t.match(state, { turn: null, behind: [{ node: /^b$/, version: /^2$/, reason }] });
});

t.test('a small site that would install nothing from its source says so', async (t) => {
  const withSource = { index, knownIndex: index, withoutIndex: undefined };
  t.ok(plan(updated, {}, withSource).lacksWindow);
  t.notOk(plan(updated, {}, { ...withSource, hasWindows: true }).lacksWindow);
  t.notOk(plan(updated, {}, { ...withSource, withoutIndex: 'Only by hand.' }).lacksWindow);
  t.notOk(plan(updated).lacksWindow);
});

t.test('blank machines are offered only the site’s version, while it may be installed', async (t) => {
  const state = { ...firstState, goals: [goal] };
  const system = { ...image, version: '2', state: 'good' } as SystemStatus;
  t.has(blankOfferOf(state, system), { version: '2' });
  t.equal(blankOfferOf(state, { ...system, version: '3' }), null);
  t.equal(blankOfferOf({ ...state, paused: true }, system), null);
});

t.test('a plain copy of an encrypted version is served only during a turn that needs it', async (t) => {
  const own = { copies: () => [encrypted, plain], image: { updateKey: 'secret' } } as never;
  const serve = (asked: string | null, sha256: string) =>
    serveCopy(own, asked, sha256, new URLSearchParams());
  t.equal(serve(null, plain.sha256), null);
  t.has(serve(plain.sha256, plain.sha256), { code: 200 });
  t.has(serve(null, encrypted.sha256), { code: 200 });
});
