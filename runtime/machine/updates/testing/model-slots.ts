/** A model of two slots and their boot loader, without files. It outlasts the power cuts of its machine. */
import type { OtherSlot, SystemStatus } from '../../../admin/protocol.ts';
import { maxTries } from '../boot-state.ts';
import { otherSlot, type Slot } from '../device.ts';
import type { HealthBefore } from '../health.ts';
import type { TrialVerdict } from '../judge-trial.ts';
import type { SlotStep } from '../offered-update.ts';
import { type SlotNote, withNote } from '../slot-note.ts';

type Image = Pick<SystemStatus, 'name' | 'version' | 'architecture' | 'target'>;

interface Content {
  readonly version: string;
  /** Null for a good version. */
  tries: number | null;
}

export class ModelSlots {
  /** The record that the next trial compares with. */
  before: HealthBefore | null = null;
  readonly #image: Image;
  #slot: Slot = 'a';
  #running: Content;
  #other: Content | null = null;
  #note: SlotNote | null = null;

  constructor({ name, version, architecture, target }: Image) {
    this.#image = { name, version, architecture, target };
    this.#running = { version, tries: null };
  }

  status(): SystemStatus & { readonly other: OtherSlot } {
    const { name, architecture, target } = this.#image;
    const other = {
      slot: otherSlot(this.#slot),
      state: stateOf(this.#other),
      version: this.#other?.version ?? null,
    };
    return {
      name,
      architecture,
      target,
      version: this.#running.version,
      keys: 'operator',
      slot: this.#slot,
      state: this.#running.tries === null ? 'good' : 'trial',
      other: withNote(other, this.#note),
      lastUpdate: null,
      problem: null,
    };
  }

  stage(version: string): void {
    this.#other = { version, tries: 0 };
    this.#note = { kind: 'staged', version };
  }

  installByHand(version: string): void {
    this.#other = { version, tries: maxTries };
    this.#note = null;
  }

  /** Returns a clause if the step is refused. */
  change(step: SlotStep, version: string): string | null {
    const { other } = this.status();
    if (step === 'verify' || step === 'switch') {
      if (other.state !== 'good') return 'the other slot has no good version';
      if (step === 'switch') this.#running.tries = 0;
      return null;
    }
    if (other.version !== version || (step === 'arm' && other.state !== 'staged'))
      return `version ${version} does not wait in the other slot`;
    this.#other = { version, tries: step === 'arm' ? maxTries : 0 };
    this.#note = step === 'discard' ? null : { kind: step === 'arm' ? 'armed' : 'staged', version };
    return null;
  }

  /** Chooses a slot, and counts its try. Returns the version that starts. */
  boot(): string {
    if (this.#other !== null && (this.#other.tries || this.#running.tries === 0)) {
      [this.#running, this.#other] = [this.#other, this.#running];
      this.#slot = otherSlot(this.#slot);
    }
    if (this.#running.tries) this.#running.tries -= 1;
    return this.#running.version;
  }

  /** Does what `confirmUpdate` does with a verdict. Returns whether the machine must restart. */
  conclude(verdict: TrialVerdict): boolean {
    this.#note = verdict.kind === 'good' ? null : { ...verdict, version: this.#running.version };
    if (verdict.kind === 'good') this.#running.tries = null;
    if (verdict.kind === 'noContact') this.#running.tries = 0;
    return verdict.kind !== 'good';
  }
}

function stateOf(content: Content | null): OtherSlot['state'] {
  if (content === null) return 'empty';
  if (content.tries === null) return 'good';
  return content.tries > 0 ? 'trial' : 'failed';
}
