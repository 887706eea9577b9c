/**
 * A model of a site for the rollout's decisions: machines with two slots, a replicated volume on the first
 * two, and an application's trial. It throws when the rollout breaks a rule.
 */

import assert from 'node:assert/strict';
import { problemOf } from '../../../base/problems/problem.ts';
import type { Verdict } from '../../manifests/state/verdicts.ts';
import { findLoss, type RolloutObservation } from '../observation.ts';
import { planOwnSlot } from '../plan-own-slot.ts';
import { planRollout } from '../plan-rollout.ts';
import { firstState, type RolloutState, readState } from '../state.ts';
import { Stopwatch } from '../stopwatch.ts';
import { noFile } from '../turn.ts';
import { type Flaw, image, ModelMachine, witnessImage } from './model-machine.ts';

export interface SiteOptions {
  /** A witness is the third machine. Its site gets the versions from a source. */
  readonly hasWitness?: boolean;
  /** The machines arm a slot when they install, as after an operator's command. */
  readonly armsAtOnce?: boolean;
  /** Returns the decisions of the leader of this term. Default: today's. */
  readonly leaderOf?: (term: number) => Leader;
}

export const currentLeader = { planRollout, Stopwatch, readState };
export type Leader = typeof currentLeader;

const stepMilliseconds = 30_000;
/** After a start, pods and copies need this many steps. */
const recoverySteps = 3;

export class ModelSite {
  readonly machines: readonly ModelMachine[];
  state: RolloutState = firstState;
  /** The uplink is down for this many further steps. */
  outageSteps = 0;
  readonly #flaw: Flaw;
  readonly #options: SiteOptions;
  readonly #trials = new Map<string, { steps: number; outcome: Verdict['outcome'] }>();
  #stopwatch: Stopwatch | null = null;
  #nowMilliseconds = 0;
  #term = 0;
  #index: RolloutObservation['index'] = null;

  constructor(count: number, flaw: Flaw, options: SiteOptions = {}) {
    this.#flaw = flaw;
    this.#options = options;
    this.machines = Array.from(
      { length: count },
      (_, i) => new ModelMachine(`n${i}`, flaw, !!options.hasWitness && i === 2),
    );
  }

  offer(version: string): void {
    if (!this.machines.some(({ isWitness }) => isWitness)) {
      this.state = { ...this.state, offered: { ...image, version, file: noFile } };
      return;
    }
    const versions = [image, witnessImage].map((one) => ({
      ...one,
      version,
      file: { ...noFile, path: one.target },
      share: 1,
      patches: [],
    }));
    this.#index = {
      format: 'trivet-index-1',
      channel: 'stable',
      number: 1,
      date: '',
      paused: false,
      withdrawn: [],
      versions,
    };
  }

  /** Changes the index of a site with a source. */
  publish(change: { readonly withdrawn?: string[]; readonly paused?: boolean }): void {
    this.#index = { ...(this.#index ?? assert.fail('the site has no source')), ...change };
  }

  /** The next leader knows only the stored state, and has another clock. */
  changeLeader(): void {
    this.#term += 1;
    this.#stopwatch = null;
    this.#nowMilliseconds = this.#term % 2 === 0 ? 0 : 1e12;
    this.state = storeAndRead(this.state, currentLeader);
  }

  cutPower(machine: ModelMachine, steps = 2): void {
    if (machine === this.#leader()) this.changeLeader();
    machine.age = -steps;
  }

  step(): void {
    this.#nowMilliseconds += stepMilliseconds;
    this.outageSteps -= 1;
    for (const machine of this.machines) if (machine.run(this.outageSteps < 0)) this.cutPower(machine);
    if (!this.#hasQuorum()) return;
    for (const machine of this.machines) if (machine.age >= 0) this.#act(machine);
    if (!this.#hasQuorum()) return;
    this.#tryApplications();
    this.#lead(this.#options.leaderOf?.(this.#term) ?? currentLeader);
  }

  #lead(leader: Leader): void {
    const isCurrent = leader === currentLeader;
    const state = isCurrent ? this.state : storeAndRead(this.state, leader);
    this.#stopwatch ??= new leader.Stopwatch();
    const plan = leader.planRollout(this.#stopwatch.measure(this.#observe(state), this.#nowMilliseconds));
    const next = this.#stopwatch.record(plan.state);
    this.state = isCurrent ? next : storeAndRead(next, currentLeader);
    if (plan.request) this.#trials.set(plan.request.origin, { steps: 9, outcome: 'undone' });
    for (const one of this.machines)
      one.isCordoned = plan.drain === one.name || (one.isCordoned && !plan.uncordon.includes(one.name));
    assert.ok(this.machines.filter(({ isCordoned }) => isCordoned).length <= 1, 'two machines are drained');
  }

  #tryApplications(): void {
    const failures: Partial<Record<Flaw, Verdict['outcome']>> = {
      undone: 'undone',
      damagedSlot: 'undone',
      stopped: 'stopped',
      postponed: 'postponed',
    };
    for (const { version } of this.machines
      .map(({ facts }) => facts)
      .filter(({ state }) => state === 'good')) {
      const trial = this.#trials.get(`shop ${version}`) ?? { steps: 0, outcome: 'trial' };
      this.#trials.set(`shop ${version}`, trial);
      trial.steps += 1;
      if (trial.steps === 8) trial.outcome = (version === '2' && failures[this.#flaw]) || 'passed';
    }
  }

  /** Does what `own-machine.ts` does. */
  #act(own: ModelMachine): void {
    const { turn, returning } = this.state;
    const system = own.slots.status();
    const action = planOwnSlot(this.state, own.name, system);
    const mayRestart = () => findLoss(this.#observe(this.state), own.name) === null;
    if (action === 'install') this.#install(own, turn!.version);
    if (action === 'arm') own.hadUplink = this.outageSteps < 0;
    if (action === 'disarm' || action === 'discard' || (action === 'arm' && mayRestart()))
      assert.equal(own.slots.change(action, system.other.version!), null);
    const isReturn = returning?.node === own.name && returning.version === own.version;
    own.noReturn = undefined;
    if (isReturn) own.noReturn = this.#flaw === 'damagedSlot' ? 'the other slot is damaged' : null;
    own.facts = own.readFacts();
    const isDue = action === 'restart' || (isReturn && returning.phase === 'restart');
    if (!isDue || !mayRestart()) return;
    assert.ok(own.isCordoned, 'a machine restarts without a drain');
    if (isReturn) assert.equal(own.slots.change('switch', own.version), null);
    this.cutPower(own);
    assert.ok(this.machines.length < 3 || this.#hasQuorum(), 'a restart ends the quorum');
  }

  #install(own: ModelMachine, version: string): void {
    if (this.#options.armsAtOnce) own.slots.installByHand(version);
    else own.slots.stage(version);
    if (!own.isWitness) return;
    assert.equal(this.state.turn?.file.path, witnessImage.target);
    assert.equal(this.#trials.get(`shop ${version}`)?.outcome, 'passed', 'the trial begins on the witness');
    assert.ok(
      this.machines.every((one) => one === own || one.version === version),
      'the witness is not the last',
    );
  }

  #observe(state: RolloutState): Omit<RolloutObservation, 'phaseMilliseconds'> {
    const { machines } = this;
    const copies = machines.slice(0, 2).filter(({ age }) => age >= recoverySteps);
    const isIncomplete = machines.length > 1 && copies.length === 1;
    const updated = machines.filter(({ version }) => version === '2').length;
    const down = (subject: string) => problemOf('ApplicationDown', subject, `${subject} is down.`);
    return {
      state,
      index: this.#index,
      withoutIndex: '',
      clusterId: 'c',
      machines: machines.map(({ name, age, isCordoned, facts, isWitness }, i) => ({
        name,
        isWitness,
        isOnline: age >= 0,
        role: i < 3 ? 'voter' : 'standby',
        isLeader: name === this.#leader()?.name,
        isCordoned,
        system: facts,
      })),
      isHighlyAvailable: machines.length >= 3 && machines.slice(0, 3).every(({ age }) => age >= 0),
      incompleteVolume: isIncomplete ? 'The volume has one copy.' : null,
      onlyCopies: new Map(isIncomplete ? copies.map(({ name }) => [name, 'data']) : []),
      verdicts: [...this.#trials].map(([origin, { outcome }]) => ({ origin, outcome, reason: '' })),
      health: [
        down('Deployment always/broken'),
        ...(updated > 0 ? [{ ...down('Addon backup'), isOfUplink: true }] : []),
        ...machines
          .filter(({ age }) => age < recoverySteps)
          .map(({ name }) => down(`StatefulSet on/${name}`)),
        ...(this.#flaw === 'late' && updated >= Math.min(2, machines.length)
          ? [down('Ingress shop/web')]
          : []),
      ],
      hasJustStarted: (this.#leader()?.age ?? 0) < 10,
      hasAddresses: machines.length > 1,
      closedWindow: this.#index ? null : 'It is day.',
      hasWindows: true,
      podsLeft: 0,
      refusal: null,
      rules: { drainMilliseconds: 900_000, isStrict: false, settleMilliseconds: 60_000 },
    };
  }

  #leader(): ModelMachine | undefined {
    const online = this.machines.filter(({ age }) => age >= 0);
    return online[this.#term % online.length];
  }

  #hasQuorum(): boolean {
    const voters = this.machines.slice(0, 3);
    return voters.filter(({ age }) => age >= 0).length > voters.length / 2;
  }
}

function storeAndRead(state: RolloutState, reader: Leader): RolloutState {
  return reader.readState(JSON.stringify(state)) ?? assert.fail('the state cannot be read');
}
