/** The rollout's decisions under power cuts, outages, changes of the leader, and operators' commands. */
import assert from 'node:assert/strict';
import t from 'tap';
import { pick, seededRandom } from '../../raft/testing/seeded-random.ts';
import { flaws } from './testing/model-machine.ts';
import { ModelSite } from './testing/model-site.ts';
import { cutBusy, failureOf, failuresAtAnyStep, play, runOut } from './testing/play-rollout.ts';

t.setTimeout(300_000);

const seeds = Number(process.env.ROLLOUT_SEEDS ?? 100);

type Faults = Readonly<Record<string, (site: ModelSite) => void>>;

const cutAll = (site: ModelSite) => site.machines.map((one) => site.cutPower(one));
const faults: Faults = {
  'a new leader': (site) => site.changeLeader(),
  'a cut of all': cutAll,
  'a cut of the busy machine': (site) => cutBusy(site),
  'a cut of the first machine for 20 minutes': (site) => site.cutPower(site.machines[0]!, 40),
};
/** These outlast the rollout's limits of one and two hours. */
const longCuts: Faults = {
  'a cut of the busy machine for 65 minutes': (site) => cutBusy(site, 130),
  'a cut of the busy machine for 130 minutes': (site) => cutBusy(site, 260),
};

for (const flaw of flaws)
  t.test(`a version with the flaw "${flaw}" ends the same after a fault at any step`, async (t) => {
    for (const [name, fault] of Object.entries(faults)) {
      t.strictSame(failuresAtAnyStep(1, flaw, fault), [], `one machine, ${name}`);
      // The pauses between new trials make these histories long. The random faults cover larger sites.
      if (flaw === 'panic' || flaw === 'network') continue;
      t.strictSame(failuresAtAnyStep(3, flaw, fault), [], `three machines, ${name}`);
      t.strictSame(failuresAtAnyStep(3, flaw, fault, { hasWitness: true }), [], `a witness, ${name}`);
    }
  });

for (const flaw of ['none', 'boot', 'network', 'undone', 'late'] as const)
  t.test(`a version with the flaw "${flaw}" ends the same after a cut of hours`, async (t) => {
    for (const [name, fault] of Object.entries(longCuts)) {
      t.strictSame(failuresAtAnyStep(3, flaw, fault), [], name);
      if (flaw !== 'network')
        t.strictSame(failuresAtAnyStep(3, flaw, fault, { armsAtOnce: true }), [], `old machines, ${name}`);
    }
  });

t.test('an outage of the uplink at any step only postpones a good version', async (t) => {
  for (const outageSteps of [2, 100])
    t.strictSame(
      failuresAtAnyStep(3, 'none', (site) => Object.assign(site, { outageSteps })),
      [],
    );
});

t.test('a good version arrives although power cuts use up its tries twice', async (t) => {
  let cuts = 0;
  play(1, 'none', (site) => {
    const { age, slots } = site.machines[0]!;
    if (cuts === 6 || age !== 0 || slots.status().state !== 'trial') return;
    cuts += 1;
    cutAll(site);
  });
  t.equal(cuts, 6);
});

const stops: Readonly<Record<string, (site: ModelSite, isOn: boolean) => void>> = {
  'a pause': (site, paused) => Object.assign(site, { state: { ...site.state, paused } }),
  'a pin': (site, isOn) => Object.assign(site, { state: { ...site.state, pin: isOn ? '1' : null } }),
  'a withdrawal': (site, isOn) => site.publish({ withdrawn: isOn ? ['2'] : [] }),
  'the publisher’s pause': (site, paused) => site.publish({ paused }),
};

for (const [name, stop] of Object.entries(stops))
  t.test(`after ${name} at any step, no power cut starts the version`, async (t) => {
    const stopAt = (at: number): void => {
      const site = new ModelSite(3, 'none', { hasWitness: true });
      const run = (steps: number) => Array.from({ length: steps }, () => site.step());
      const updated = () => site.machines.filter(({ version }) => version === '2').map((one) => one.name);
      site.offer('2');
      run(at);
      // A machine that has been told to restart may be faster than the news.
      const allowed = [...updated(), site.state.turn?.phase === 'restart' && site.state.turn.node];
      stop(site, true);
      run(10);
      cutAll(site);
      run(20);
      assert.deepEqual(
        updated().filter((one) => !allowed.includes(one)),
        [],
      );
      stop(site, false);
      runOut(site, () => {});
      assert.equal(updated().length, 3);
    };
    t.strictSame(
      [...Array(50).keys()].flatMap((at) => failureOf(`at step ${at}`, () => stopAt(at))),
      [],
    );
  });

t.test('time limits expire although the leader changes every minute', async (t) => {
  t.doesNotThrow(() => play(3, 'late', (site, step) => step % 2 === 0 && site.changeLeader()));
});

t.test('random faults change no outcome, and no machine goes back and forth', async (t) => {
  const failures = [...Array(seeds).keys()].flatMap((seed) => {
    const random = seededRandom(seed);
    const [count, flaw] = [pick(random, [1, 2, 3, 5]), pick(random, flaws)];
    return failureOf(`seed ${seed}, ${count} machines, ${flaw}`, () =>
      play(count, flaw, (site, step) => {
        if (step < 150 && random() < 0.06) pick(random, Object.values(faults))(site);
        if (step < 150 && count <= 3 && random() < 0.01) pick(random, Object.values(longCuts))(site);
      }),
    );
  });
  t.strictSame(failures.slice(0, 5), []);
});
