import t from 'tap';
import { gibibyte, sampleMachine } from '../testing/samples.ts';
import { type Candidate, type ObservedChoice, planClass } from './plan-class.ts';

const machine = (name: string, change: Partial<Candidate> = {}): Candidate => ({
  ...sampleMachine(name),
  hasImage: true,
  isOnTrial: false,
  ...change,
});
const [a, b, c] = [machine('a'), machine('b'), machine('c')];
const silent = { freeBytes: null };
const full = { freeBytes: 1 };
const witness = machine('w', { ...silent, isWitness: true });
const host = machine('h', { ...silent, hasImage: false });
const late = { waitedMilliseconds: 300_000 };

function choose(machines: readonly Candidate[], change: Partial<ObservedChoice> = {}) {
  const usual = {
    awaitedMachines: 0,
    bytes: gibibyte,
    isExempt: false,
    awaitsPod: false,
    waitedMilliseconds: 0,
  };
  return planClass({ machines, addon: 'running', ...usual, ...change });
}

t.test('planClass replicates exactly at the sites that can fail over', async (t) => {
  for (const machines of [
    [a, b, c],
    [a, b, witness],
    [a, b, host],
  ])
    t.equal(choose(machines), 'replicated');
  for (const machines of [[a], [a, b], [a, host, witness], [host, host, host]])
    t.equal(choose(machines, { addon: 'unset' }), 'local');
  t.equal(choose([host], { awaitedMachines: 2, addon: 'unset' }), 'local');
});

t.test(
  'planClass enables the addon only for a claim that needs it, and never against the user',
  async (t) => {
    t.equal(choose([a, b, c], { addon: 'unset' }), 'enable');
    t.equal(choose([a, b, c], { addon: 'unset', isExempt: true }), 'local');
    t.equal(choose([a, b, c], { addon: 'disabled' }), 'local');
    t.equal(choose([a, b, c], { addon: 'starting' }), 'wait');
  },
);

t.test('a machine that is joining, off or on trial does not make a claim local', async (t) => {
  t.equal(choose([a], { awaitedMachines: 2 }), 'replicated');
  t.equal(choose([machine('a', { ...silent, hasImage: null })], { awaitedMachines: 2 }), 'wait');
  for (const change of [
    { isOnline: false },
    { ...silent, isOnline: false },
    { ...silent, isOnTrial: true },
    { ...silent, hasImage: null },
  ])
    t.equal(choose([a, machine('b', change), witness]), 'replicated', JSON.stringify(change));
});

t.test('planClass waits for offers, and gives up without room', async (t) => {
  const starting = [a, machine('b', silent), machine('c', full)];
  t.equal(choose(starting), 'wait');
  t.equal(choose(starting, late), 'noRoom');
  t.equal(choose([a, machine('b', full), machine('c', { ...full, isOnline: false })]), 'noRoom');
  t.equal(choose([a, b, c], { bytes: 11 * gibibyte }), 'noRoom');
});

t.test('a claim stays usable for a pod that is tied to some machines', async (t) => {
  const unfit = [a, b].map((one) => ({ ...one, fitsPod: false }));
  t.equal(choose([...unfit, host]), 'local');
  t.equal(choose([...unfit, machine('c', full)]), 'noRoom');
  t.equal(choose([a, b, host], { awaitsPod: true, ...late }), 'wait');
  t.equal(choose([a, b, c], { awaitsPod: true }), 'wait');
  t.equal(choose([a, b, c], { awaitsPod: true, ...late }), 'replicated');
});
