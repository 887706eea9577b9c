/** A machine of `model-site.ts`: its power, its slots, and the facts that it has last published. */
import type { TrialVerdict } from '../../../machine/updates/judge-trial.ts';
import { ModelSlots } from '../../../machine/updates/testing/model-slots.ts';
import { factsOf, type SystemFacts } from '../../nodes/system-facts.ts';
import { fallbackOf } from '../plan-own-slot.ts';

export const image = { name: 'shop', architecture: 'x86_64', target: 'cloud' };
export const witnessImage = { name: 'shop', architecture: 'arm64', target: 'raspberry-pi' };

/** The flaw of version 2. `late`: it breaks a route once the second machine runs it. */
export const flaws = [
  'none',
  'boot',
  'panic',
  'network',
  'undone',
  'stopped',
  'postponed',
  'late',
  'damagedSlot',
] as const;
export type Flaw = (typeof flaws)[number];

/** A trial takes this many steps. */
const trialSteps = 2;

export class ModelMachine {
  readonly name: string;
  readonly isWitness: boolean;
  readonly slots: ModelSlots;
  /** The versions that it has started, without repeats in a row and trials that a fault has ended. */
  readonly history = ['1'];
  version = '1';
  /** Steps since its start; negative while it is off. */
  age = 100;
  isCordoned = false;
  noReturn: SystemFacts['noReturn'];
  /** Whether the uplink worked when the slot was armed. */
  hadUplink = false;
  facts: SystemFacts;
  readonly #flaw: Flaw;
  #hasRegained = false;

  constructor(name: string, flaw: Flaw, isWitness: boolean) {
    this.name = name;
    this.isWitness = isWitness;
    this.#flaw = flaw;
    this.slots = new ModelSlots({ ...(isWitness ? witnessImage : image), version: this.version });
    this.facts = this.readFacts();
  }

  /** Lets one step pass. Returns whether the machine restarts. */
  run(hasUplink: boolean): boolean {
    this.age += 1;
    if (this.age === 0) this.#boot(hasUplink);
    if (this.age !== trialSteps || this.slots.status().state !== 'trial') return false;
    return this.#has('panic') || this.slots.conclude(this.#judge(hasUplink));
  }

  readFacts(): SystemFacts {
    const system = this.slots.status();
    return factsOf(system, {
      fallback: fallbackOf(system.other, this.#hasRegained),
      isWitness: this.isWitness,
      noReturn: this.noReturn,
      manifests: system.version,
      problem: null,
      holds: null,
      source: null,
    });
  }

  #boot(hasUplink: boolean): void {
    const left = this.version;
    const isFlawed = this.#has('panic') || this.#has('boot') || this.#has('network');
    const isReturn = this.noReturn === null;
    this.version = this.slots.boot();
    this.#hasRegained = hasUplink;
    this.noReturn = undefined;
    if (this.version === left) return;
    const cause = this.readFacts().fallback;
    const isOwnFault = isFlawed && (cause === 'unhealthy' || cause === 'network' || this.#flaw === 'panic');
    if (this.version > left || isReturn || isOwnFault) this.history.push(this.version);
    else this.history.pop();
  }

  #judge(hasUplink: boolean): TrialVerdict {
    if (this.#has('boot')) return { kind: 'unhealthy', reason: '' };
    const isCutOff = this.#has('network') || (this.hadUplink && !hasUplink);
    return isCutOff ? { kind: 'noContact', reason: '', lost: ['source'] } : { kind: 'good', why: '' };
  }

  #has(flaw: Flaw): boolean {
    return this.version === '2' && this.#flaw === flaw;
  }
}
