/** Plays the rollout of a flawed version and of its repair in a `ModelSite`, and checks the outcome. */
import assert from 'node:assert/strict';
import { departureOf } from '../state.ts';
import type { Flaw } from './model-machine.ts';
import { ModelSite, type SiteOptions } from './model-site.ts';

export type Fault = (site: ModelSite, step: number) => void;

/** The versions that a machine starts which tries version 2. Default: it stays with that version. */
const histories: Partial<Record<Flaw, string>> = {
  boot: '121',
  undone: '121',
  late: '121',
  network: '12121',
  panic: '1212121',
};

/** Runs until nothing has been going on for some steps, and returns the number of the last busy step. */
export function runOut(site: ModelSite, fault: Fault, isWaiting = () => false): number {
  let busy = 0;
  for (let step = 0; step < busy + 12; step += 1) {
    if (step >= 3_000) assert.fail(`the rollout does not end: ${JSON.stringify(site.state)}`);
    fault(site, step);
    site.step();
    const isAtWork = departureOf(site.state) !== null && !isWaiting();
    if (isAtWork || site.machines.some(({ age }) => age < 3)) busy = step;
  }
  return busy;
}

/** Offers version 2 with its flaw, and then the repaired version 3. Returns the steps of the first part. */
export function play(count: number, flaw: Flaw, fault: Fault, options: SiteOptions = {}): number {
  const site = new ModelSite(count, flaw, options);
  site.offer('2');
  const steps = runOut(site, fault, () => flaw === 'postponed' && site.state.turn?.phase === 'settle');
  const tried = { none: count, late: Math.min(2, count) }[flaw as string] ?? 1;
  const history = histories[flaw] ?? '12';
  assert.deepEqual(
    site.machines.map((one) => one.history.join('')).filter((one) => one !== '1'),
    Array(tried).fill(history),
  );
  assert.equal(site.state.failures.length > 0, flaw !== 'none' && flaw !== 'postponed');
  assert.equal(site.state.stranded.length, Number(flaw === 'damagedSlot'));
  site.offer('3');
  runOut(site, fault);
  assert.ok(
    site.machines.every(({ version, isCordoned }) => version === '3' && !isCordoned),
    'the repair is held up',
  );
  assert.deepEqual([site.state.failures, site.state.stranded, site.state.offered], [[], [], null]);
  return steps;
}

export function failureOf(name: string, run: () => unknown): readonly string[] {
  try {
    run();
    return [];
  } catch (error) {
    return [`${name}: ${(error as Error).message}`];
  }
}

/** Cuts the power of the machine whose turn it is. */
export function cutBusy(site: ModelSite, steps?: number): void {
  const node = departureOf(site.state)?.node;
  site.cutPower(site.machines.find(({ name }) => name === node) ?? site.machines[0]!, steps);
}

/** Plays once for each step, with the fault at that step. Returns the first failures. */
export function failuresAtAnyStep(
  count: number,
  flaw: Flaw,
  fault: Fault,
  options: SiteOptions = {},
): readonly string[] {
  const steps = [...Array(play(count, flaw, () => {}, options) + 1).keys()];
  const playAt = (at: number) => play(count, flaw, (site, step) => step === at && fault(site, step), options);
  return steps.flatMap((at) => failureOf(`at step ${at}`, () => playAt(at))).slice(0, 3);
}
