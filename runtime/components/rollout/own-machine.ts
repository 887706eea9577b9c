/**
 * This machine's part in the update of the cluster. The machine publishes which version it runs. When its
 * turn comes, it downloads and installs the new version, and restarts.
 */

import { backoff } from '../../base/backoff.ts';
import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { heldFile, previousSystemFacts } from '../../base/previous-version.ts';
import { repeat, Trigger } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { awaitContacts, noContacts } from '../../machine/updates/contacts.ts';
import type { SlotStep } from '../../machine/updates/offered-update.ts';
import { requestedPause } from '../downloads/download-error.ts';
import {
  factsOf,
  type SourceFacts,
  type SystemFacts,
  systemAnnotation,
  systemFactsRecord,
} from '../nodes/system-facts.ts';
import type { UpdatedMachine } from './machine.ts';
import { fallbackOf, planOwnSlot, type SlotAction } from './plan-own-slot.ts';
import { blankOfferOf } from './site-version.ts';
import { publishedSource } from './source-credentials.ts';
import { departureOf, type RolloutState } from './state.ts';
import { followState, minPauseMilliseconds } from './state-changes.ts';
import { readStored } from './stored-state.ts';
import type { Return } from './turn.ts';

export interface OwnMachineOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  /** The name of this machine's Node; null while the machine is not a member. */
  readonly nodeName: () => string | null;
  readonly machine: Omit<UpdatedMachine, 'image' | 'directory' | 'readSource' | 'openCopy'>;
  /** The update source that the image names; null if it names none. */
  readonly source: SourceFacts | null;
  readonly isWitness?: boolean | undefined;
  /** Says what a restart would stop right now; null if nothing. */
  readonly findLoss: () => Promise<string | null>;
}

const restMilliseconds = 15_000;
const busyMilliseconds = 3_000;
/**
 * After an installation by hand, the installing service gets this long to answer the operator and restart.
 * After a power cut, the leader gets this long to call off a restart that was planned before.
 */
const restartDelayMilliseconds = 60_000;
/** After a fallback, this version gets this long to regain a contact that the new one had lost. */
const contactSeconds = 120;
const firstRetryMilliseconds = 60_000;
const maxRetryMilliseconds = 1_800_000;

export function startOwnMachine(options: OwnMachineOptions): {
  readonly stop: () => void;
  readonly publish: () => Promise<void>;
  /** The SHA-256 of this machine's copy that the current turn installs; null if there is none. */
  readonly askedCopy: () => string | null;
} {
  const stopping = new AbortController();
  const machine = new OwnMachine(options, stopping.signal);
  // A machine without an image of Trivet is never updated.
  if (options.machine.readSystem() !== null) void keepUp(machine, options, stopping.signal);
  return {
    stop: () => stopping.abort(),
    publish: () => machine.publish(),
    askedCopy: () => machine.askedCopy,
  };
}

async function keepUp(machine: OwnMachine, options: OwnMachineOptions, signal: AbortSignal): Promise<void> {
  const { client, clock, log } = options;
  const failure = 'the state of the updates cannot be read now';
  const pauses = { minPauseMilliseconds, everyMilliseconds: restMilliseconds };
  const changes = new Trigger();
  void followState(client, { clock, log, signal }, changes.fire);
  await repeat({ clock, log, signal, watches: [changes], ...pauses, failure }, async () => {
    const isBusy = await machine.step().catch((error: unknown) => {
      machine.publishAgain();
      throw error;
    });
    return isBusy ? busyMilliseconds : restMilliseconds;
  });
}

/** Whether this version reaches a contact for whose loss the machine has fallen back. */
async function regainsContact({ machine, clock }: OwnMachineOptions, signal: AbortSignal): Promise<boolean> {
  const failure = machine.readSystem()?.other?.failure;
  if (failure?.kind !== 'noContact') return false;
  const now = (): number => (signal.aborted ? Infinity : clock.now() / 1_000);
  const missing = await awaitContacts(failure.lost, now() + contactSeconds, {
    probeContacts: () => machine.probeContacts().catch(() => noContacts),
    now,
    pause: (seconds) => pause(clock, seconds * 1_000, signal),
  });
  return missing.length < failure.lost.length;
}

class OwnMachine {
  readonly #options: OwnMachineOptions;
  readonly #signal: AbortSignal;
  readonly #hasRegained: Promise<boolean>;
  /** The system facts (see `system-facts.ts`) that were last written to the Node. */
  #published = '';
  #problem: string | null = null;
  #retry = { key: '', afterMilliseconds: 0, failures: 0 };
  #hasRestarted = false;
  /** An engine that hangs makes each stop slow, so the second stop in a row is not judged. */
  #stoppedUntilMilliseconds = -Infinity;
  #restartAtMilliseconds: number | null = null;
  #noReturn: SystemFacts['noReturn'];
  askedCopy: string | null = null;

  constructor(options: OwnMachineOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#hasRegained = regainsContact(options, signal);
  }

  /** Returns whether this machine is being updated. */
  async step(): Promise<boolean> {
    const { client, nodeName, machine, clock } = this.#options;
    const name = nodeName();
    if (name === null || this.#hasRestarted) return false;
    // The leader learns of an armed slot before this machine reads whether it may still restart.
    await this.publish();
    const state = (await readStored(client))?.state;
    const system = machine.readSystem();
    if (state === undefined || system === null || this.#signal.aborted) return false;
    const { turn, returning, offered } = state;
    if (offered === null) machine.tidy(turn);
    const asked = turn?.phase === 'install' ? turn.file.sha256 : null;
    this.askedCopy = machine.copies().find(({ sha256 }) => sha256 === asked)?.sha256 ?? null;
    machine.offerToBlanks(blankOfferOf(state, system));
    const isDue = turn?.node === name && turn.phase === 'restart';
    if (isDue) this.#restartAtMilliseconds ??= clock.now() + restartDelayMilliseconds;
    else this.#restartAtMilliseconds = turn?.isByHand ? null : -Infinity;
    await this.#perform(planOwnSlot(state, name, system), state, system.other?.version ?? '');
    if (returning?.node !== name || returning.version !== system.version) this.#noReturn = undefined;
    else if (system.state === 'good') await this.#return(returning);
    if (!this.#hasRestarted) await this.publish();
    return departureOf(state)?.node === name;
  }

  /** @param version the one in the other slot */
  async #perform(action: SlotAction, state: RolloutState, version: string): Promise<void> {
    const { machine, findLoss, clock, log } = this.#options;
    const { turn } = state;
    const change = (step: SlotStep) =>
      this.#attempt(step, version, async () => {
        const refusal = await machine.changeSlots(step, version);
        if (refusal !== null) throw new Error(`${refusal}.`);
      });
    switch (action) {
      case 'none':
        this.#problem = null;
        return;
      case 'install':
        if (turn !== null) await this.#attempt(action, turn.version, () => machine.install(turn, state));
        return;
      case 'disarm':
      case 'discard':
        return await change(action);
      case 'arm':
      case 'restart':
        if (clock.now() < (this.#restartAtMilliseconds ?? Infinity) || (await findLoss()) !== null) return;
        if (action === 'arm') return await change(action);
        if (!(await this.#stopPodsInTime())) return;
        log.warn({ version }, 'this machine restarts with a new version of the system');
        machine.restart();
        this.#hasRestarted = true;
    }
  }

  async #return({ version, phase }: Return): Promise<void> {
    const { machine, findLoss, log } = this.#options;
    if (this.#noReturn === undefined) {
      // This takes a while, so the state must be read again afterwards.
      this.#noReturn = await machine.changeSlots('verify', version);
      return;
    }
    if (phase !== 'restart' || this.#noReturn !== null || (await findLoss()) !== null) return;
    if (!(await this.#stopPodsInTime())) return;
    log.warn(
      { version },
      'this machine leaves a version that has failed, and restarts with the previous one',
    );
    this.#noReturn = await machine.changeSlots('switch', version);
    this.#hasRestarted = this.#noReturn === null;
  }

  /** Returns false if the pods took so long that the next step must decide again, with a new state. */
  async #stopPodsInTime(): Promise<boolean> {
    const { machine, clock } = this.#options;
    const [beganMilliseconds, isRepeated] = [clock.now(), clock.now() < this.#stoppedUntilMilliseconds];
    await machine.stopPods();
    this.#stoppedUntilMilliseconds = clock.now() + restMilliseconds;
    return isRepeated || clock.now() - beganMilliseconds < busyMilliseconds;
  }

  /** A failed action is published as the machine's problem, and repeated after growing pauses. */
  async #attempt(action: SlotAction | SlotStep, version: string, work: () => Promise<void>): Promise<void> {
    const { clock, log } = this.#options;
    const key = `${action} ${version}`;
    if (this.#retry.key !== key) this.#retry = { key, afterMilliseconds: 0, failures: 0 };
    if (clock.now() < this.#retry.afterMilliseconds) return;
    try {
      await work();
      this.#problem = null;
    } catch (error) {
      this.#problem = messageOf(error);
      const { failures } = this.#retry;
      const waitMilliseconds = backoff(failures, {
        first: firstRetryMilliseconds,
        max: maxRetryMilliseconds,
      });
      const afterMilliseconds = clock.now() + Math.max(waitMilliseconds, requestedPause(error));
      this.#retry = { key, afterMilliseconds, failures: failures + 1 };
      log.warn(
        { version },
        `the machine could not ${action} the new version of the system: ${this.#problem}`,
      );
    }
  }

  /** A machine that was cut off may have been retired, and then gets a new Node without its facts. */
  publishAgain(): void {
    this.#published = '';
  }

  async publish(): Promise<void> {
    const { nodeName, machine, source, isWitness } = this.#options;
    const { holds, copies, manifests, protocol } = machine;
    const hasRegained = await this.#hasRegained;
    const name = nodeName();
    const system = machine.readSystem();
    if (system === null || name === null || this.#signal.aborted) return;
    const facts: SystemFacts = factsOf(system, {
      fallback: fallbackOf(system.other, hasRegained),
      problem: this.#problem,
      holds: heldFile(this.askedCopy, holds()),
      protocol,
      copies: copies(),
      isWitness: isWitness || undefined,
      noReturn: this.#noReturn,
      source: publishedSource(source),
      ...(manifests === null ? {} : { manifests }),
    });
    const text = systemFactsRecord.encode({ ...facts, ...previousSystemFacts });
    if (text === this.#published) return;
    const ref = { ...resources.nodes, namespace: '', name };
    const body = { metadata: { annotations: { [systemAnnotation]: text } } };
    await this.#options.client.patch(ref, { kind: 'merge', body });
    this.#published = text;
  }
}
