import t from 'tap';
import { problemOf } from '../../../runtime/base/problems/problem.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import type { ChannelIndex } from '../../../runtime/machine/updates/source/channel-index.ts';
import type { Reading } from '../reports/read-reports.ts';
import { changeIndex, emptyIndex, noIndexOptions, shareOf } from '../source/change-index.ts';
import { firstSystem, SimulatedSite } from '../testing/simulated-site.ts';
import { observeSites } from './observe-sites.ts';
import { type RolloutRequest, stepRollout } from './step-rollout.ts';

const minute = 60_000;

/** A channel with the versions 1.1 and 1.2, and its sites, on a virtual clock. */
class Scene {
  now = Date.UTC(2027);
  index: ChannelIndex = {
    ...emptyIndex('stable'),
    versions: ['1.1', '1.2'].map((version) => ({
      ...firstSystem,
      version,
      share: 0,
      patches: [],
      file: { path: '', sizeBytes: 1, sha256: '' },
    })),
  };
  readonly sites: SimulatedSite[];
  readonly faults = new Map<SimulatedSite, Partial<Report> | 'missing' | 'unread'>();

  constructor(size = 60) {
    this.sites = Array.from(
      { length: size },
      (_, n) => new SimulatedSite(`s${n}`, { side: n % 2 ? 'odd' : 'even' }),
    );
  }

  step(rules: RolloutRequest['rules'] = {}, action: RolloutRequest['action'] = 'step', version = '1.1') {
    const readings = this.sites.map((one): Reading => {
      const [site, fault] = [one.keys.entry, this.faults.get(one)];
      return typeof fault === 'string'
        ? { site, kind: fault, reason: '' }
        : { site, kind: 'read', report: { ...one.report(), time: this.now, ...fault } };
    });
    const observation = observeSites({ readings, nowMilliseconds: this.now }, this.index, version);
    const { index, rollout } = stepRollout(this.index, { version, rules, action }, observation);
    this.index = index;
    return rollout;
  }

  /** Lets the sites without a fault update. Returns all sites that have a new version. */
  update(): SimulatedSite[] {
    for (const site of this.sites) if (!this.faults.has(site)) site.update(this.index);
    return this.sites.filter(({ version }) => version !== '1.0');
  }
}

const quick = { waves: [10, 50, 100], soakMinutes: 0 };

t.test('a wave ends only with healthy reports from after its soak time', async (t) => {
  const s = new Scene();
  s.step({ ...quick, soakMinutes: 20 });
  const begun = s.index;
  s.step();
  t.equal(s.index, begun, 'waiting changes nothing');
  for (const site of s.update()) s.faults.set(site, { time: s.now });
  t.equal(s.step().wave, 0);
  s.now += 30 * minute;
  t.has(s.step(), { wave: 0, state: 'running' });
  s.faults.clear();
  t.equal(s.step().wave, 1);
});

for (const [name, fault, state] of [
  ['go silent', { time: Date.UTC(2026) }, 'paused'],
  ['are hidden by the bucket', 'missing', 'paused'],
  ['cannot be downloaded', 'unread', 'running'],
  ['lose their quorum', { hasQuorum: false, updates: null }, 'running'],
] as const) {
  t.test(`no further wave begins if updated sites ${name}`, async (t) => {
    const s = new Scene();
    s.step(quick);
    for (const site of s.update().slice(1)) s.faults.set(site, fault);
    t.has(s.step(), { wave: 0, state });
    t.equal(s.index.versions.at(-1)?.share, state === 'paused' ? 0 : 0.1);
  });
}

t.test('hiding the sites of later waves does not speed a rollout up', async (t) => {
  const s = new Scene();
  s.step(quick);
  const updated = s.update();
  for (const site of s.sites) if (!updated.includes(site)) s.faults.set(site, 'missing');
  t.has(s.step(), { wave: 0, state: 'running' });
  for (const site of s.faults.keys()) s.faults.set(site, { time: Date.UTC(2026) });
  t.throws(() => s.step(quick, 'restart'), /Fewer than half/);
  s.faults.clear();
  t.equal(s.step().wave, 1);
});

t.test('a late failure of an earlier wave pauses the rollout, until an operator accepts it', async (t) => {
  const s = new Scene();
  s.step(quick);
  const [first] = s.update();
  s.step();
  s.update();
  s.faults.set(first!, { time: s.now - 46 * minute });
  t.match(s.step().reason, /the earlier waves.* 1 went silent/);
  t.equal(s.step().state, 'paused');
  t.has(s.step({}, 'resume'), { state: 'running', wave: 1 });
  t.has(s.step(), { state: 'running', wave: 2 });
});

t.test('sites that were down, pinned or on another channel neither stop nor delay a rollout', async (t) => {
  const s = new Scene();
  const updates = s.sites[0]!.report().updates!;
  const faults = [
    { time: Date.UTC(2026) },
    { updates: { ...updates, pin: '1.0' } },
    { updates: { ...updates, channel: 'beta' } },
    'missing',
  ] as const;
  for (const [n, site] of s.sites.slice(0, 32).entries()) s.faults.set(site, faults[n % 4]!);
  for (let run = 0; run < 3; run += 1) {
    s.step(quick);
    s.update();
  }
  t.equal(s.step().state, 'done');
  t.equal(s.update().length, 28);
});

t.test('canaries come first, and then only sites with the label', async (t) => {
  const s = new Scene(6);
  s.step({ waves: [100], soakMinutes: 0, canaries: ['s1'], labels: { side: 'even' } });
  t.strictSame(
    s.update().map(({ name }) => name),
    ['s1'],
  );
  s.step();
  t.strictSame(
    s.update().map(({ name }) => name),
    ['s0', 's1', 's2', 's4'],
  );
  t.equal(s.step().state, 'done');
  t.equal(s.index.versions.at(-1)?.share, 0);
});

t.test('stepRollout refuses a rollout that would be unsafe or unclear', async (t) => {
  const s = new Scene();
  t.throws(() => s.step({}, 'step', '2'), /no version 2; its newest is 1.2/);
  t.throws(() => s.step({ canaries: ['nobody'] }), /canary nobody must report/);
  t.throws(() => s.step({ labels: { side: 'top' } }), /No reporting site/);
  t.throws(() => s.step({ waves: [0.001, 100] }), /none would try the version first/);
  t.throws(() => s.step({}, 'resume'), /no rollout to resume/);
  s.step(quick);
  t.throws(() => s.step({ waves: [100] }), /another --waves/);
  t.throws(() => s.step(quick, 'step', '1.2'), /1.1 is still running/);
  s.step({}, 'pause');
  t.equal(s.step(quick, 'step', '1.2').state, 'running');
  t.throws(() => s.step({}, 'resume'), /1.2 is still running/);
  t.equal(shareOf(s.index, firstSystem), 0, 'the next version waits for its own rollout');
});

t.test('a scheduled run respects what trivet publish has set', async (t) => {
  const s = new Scene();
  s.step({ ...quick, canaries: ['s1'] });
  s.update();
  s.index = { ...s.index, paused: true };
  t.equal(s.step().wave, 0);
  const options = { ...noIndexOptions, share: 0.3, paused: false };
  s.index = changeIndex(s.index, [{ ...s.index.versions.at(-1)!, share: 0.3 }], options, new Date(s.now));
  t.equal(s.step().state, 'paused');
  t.equal(s.index.versions.at(-1)?.share, 0.3);
  t.equal(s.index.versions.at(-1)?.audience, undefined);
  s.index = { ...s.index, withdrawn: ['1.1'] };
  t.throws(() => s.step(), /withdrawn/);
});

const stuck = (name: string, more = {}) =>
  problemOf('RolloutStuck', `Deployment shop/${name}`, { title: '', ...more });

for (const [name, fault, expected] of [
  ['a new stuck rollout', { problems: [stuck('till')] }, { wave: 1, state: 'running' }],
  ['a stuck rollout from before', { problems: [stuck('old')] }, { wave: 2 }],
  ['a lost uplink', { problems: [stuck('till', { isOfUplink: true })] }, { wave: 2 }],
  [
    'an application that is down',
    { problems: [stuck('old', { severity: 'critical' })] },
    { state: 'paused' },
  ],
  ['an undone release', { releases: [{ origin: 'kitchen 1.1', outcome: 'undone' }] }, { state: 'paused' }],
] as [string, Partial<Report>, object][])
  t.test(`the rollout is ${JSON.stringify(expected)} if the first wave later shows ${name}`, async (t) => {
    const s = new Scene();
    for (const site of s.sites) s.faults.set(site, { problems: [stuck('old')] });
    s.step(quick);
    s.faults.clear();
    const first = s.update();
    s.step();
    s.update();
    for (const site of first) s.faults.set(site, fault);
    t.has(s.step(), expected);
    s.step({}, 'resume');
    t.has(s.step(), { wave: 2, state: 'running' }, 'an operator can go on');
  });

t.test('a wave waits for the trial of the application', async (t) => {
  const s = new Scene();
  s.step(quick);
  for (const site of s.update())
    s.faults.set(site, { releases: [{ origin: 'kitchen 1.1', outcome: 'trial' }] });
  t.has(s.step(), { wave: 0, state: 'running' });
});

t.test('a repair goes to the broken sites first, and on only when it has repaired them', async (t) => {
  const s = new Scene();
  s.step({ ...quick, waves: [50, 100] });
  const exposed = s.update();
  const broken = exposed.slice(0, 9);
  for (const site of broken) site.downOn = '1.1';
  s.index = { ...s.index, withdrawn: ['1.1'] };
  s.step({ ...quick, canaries: [broken[0]!.name] }, 'step', '1.2');
  const repaired = s.update().filter(({ version }) => version === '1.2');
  t.equal(repaired.length, 9 + 6);
  t.ok(broken.every((site) => repaired.includes(site)) && repaired.every((site) => exposed.includes(site)));
  t.notMatch(JSON.stringify(s.index), `"${broken[1]!.name}"`);
  for (const site of broken) site.downOn = '1.2';
  t.has(s.step(quick, 'step', '1.2'), { wave: 0, state: 'running' });
  for (const site of broken) site.downOn = null;
  t.equal(s.step(quick, 'step', '1.2').wave, 1);
});
