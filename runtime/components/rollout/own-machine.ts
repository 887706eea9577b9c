/**
 * This machine's part in the update of the cluster. The machine publishes which version it runs. When its
 * turn comes, it downloads and installs the new version, and restarts.
 */

import type { ClusterStatus, SystemStatus } from '../../admin/protocol.ts';
import { backoff } from '../../base/backoff.ts';
import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { ReturnRequest } from '../../machine/updates/offered-update.ts';
import { requestedPause } from '../downloads/download-error.ts';
import {
  factsOf,
  hasFailed,
  type SourceFacts,
  type SystemFacts,
  systemAnnotation,
} from '../nodes/system-facts.ts';
import { fallbackReason } from './plan-turn.ts';
import { uncordon } from './run-drain.ts';
import { siteFailureOf } from './site-failures.ts';
import { publishedSource } from './source-credentials.ts';
import type { RolloutState, Turn } from './state.ts';
import { departureOf, firstState, type Return } from './state.ts';
import { readStored } from './stored-state.ts';

export interface OwnMachineOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  /** The name of this machine's Node; null while the machine is not a member. */
  readonly nodeName: () => string | null;
  /** Null if this machine does not run an image of Trivet. */
  readonly readSystem: () => SystemStatus | null;
  /** The update source that the image names; null if it names none. */
  readonly source: SourceFacts | null;
  /** Default: the whole URL of the source is published. */
  readonly readStatus?: () => Promise<ClusterStatus>;
  /** A hash of the manifests in the image. Default: the image has none. */
  readonly manifests?: string | null;
  readonly isWitness?: boolean | undefined;
  /** Downloads the update and writes it into the inactive slot. Rejects with the reason. */
  readonly install: (turn: Turn, state: RolloutState) => Promise<void>;
  /** Returns the SHA-256 of an update that other machines can copy from this one; null if there is none. */
  readonly holds: () => string | null;
  /** Deletes downloads that no machine needs any more. */
  readonly tidy: (turn: Turn | null) => void;
  readonly restart: () => void;
  /**
   * Does a step of the return to the other slot; `switch` also restarts. Returns a clause if it is refused.
   */
  readonly goBack: (step: ReturnRequest['step'], from: string) => Promise<string | null>;
  /** Says what a restart would stop right now; null if nothing. */
  readonly findLoss: () => Promise<string | null>;
}

const restMilliseconds = 15_000;
const busyMilliseconds = 3_000;
/**
 * After an installation by hand, the installing service gets this long to answer the operator and restart.
 */
const byHandMilliseconds = 30_000;
const firstRetryMilliseconds = 60_000;
const maxRetryMilliseconds = 1_800_000;

export function startOwnMachine(options: OwnMachineOptions): {
  readonly stop: () => void;
  readonly publish: () => Promise<void>;
} {
  const stopping = new AbortController();
  const machine = new OwnMachine(options);
  void keepUp(machine, options, stopping.signal);
  return { stop: () => stopping.abort(), publish: () => machine.publish() };
}

async function keepUp(machine: OwnMachine, options: OwnMachineOptions, signal: AbortSignal): Promise<void> {
  const { clock, log } = options;
  while (!signal.aborted) {
    const isBusy = await machine.step().catch((error: unknown) => {
      log.debug({ error: messageOf(error) }, 'the state of the updates cannot be read now');
      machine.publishAgain();
      return false;
    });
    if (isBusy === null) return;
    await pause(clock, isBusy ? busyMilliseconds : restMilliseconds, signal);
  }
}

class OwnMachine {
  readonly #options: OwnMachineOptions;
  #system: SystemStatus | null = null;
  /** The system facts (see `system-facts.ts`) that were last written to the Node. */
  #published = '';
  #problem: string | null = null;
  #retry = { version: '', afterMilliseconds: 0, failures: 0 };
  #hasRestarted = false;
  #keptVersion = '';
  /** The version of this machine's last turn, unless an operator has installed it. */
  #rolledOut: string | null = null;
  #restartAtMilliseconds: number | null = null;
  #noReturn: SystemFacts['noReturn'];

  constructor(options: OwnMachineOptions) {
    this.#options = options;
  }

  /**
   * Returns whether this machine is being updated. Returns null if the machine runs no image of Trivet,
   * because such a machine is never updated.
   */
  async step(): Promise<boolean | null> {
    const { client, nodeName, readSystem, tidy } = this.#options;
    this.#system = readSystem();
    if (this.#system === null) return null;
    const name = nodeName();
    if (name === null) return false;
    await this.publish();
    const { state } = (await readStored(client)) ?? { state: firstState };
    const { turn, returning, offered } = state;
    if (offered === null) tidy(turn);
    if (turn?.node === name) await this.#takeTurn(turn, state);
    else await this.#rest(state);
    if (returning?.node === name && returning.version === this.#system?.version)
      await this.#return(returning);
    else this.#noReturn = undefined;
    await this.publish();
    return departureOf(state)?.node === name;
  }

  /** A version may fail elsewhere after its installation here. The next power cut must not start it. */
  async #rest(state: RolloutState): Promise<void> {
    [this.#problem, this.#restartAtMilliseconds] = [null, null];
    const other = this.#system?.other;
    if (other?.state !== 'trial') {
      this.#rolledOut = null;
      return;
    }
    // An operator may try a version that has failed only on another machine.
    const failure =
      siteFailureOf(state, other.version ?? '') ??
      state.failures.find(
        ({ version, reason }) =>
          version === other.version && version === this.#rolledOut && reason === fallbackReason,
      );
    if (!failure || this.#keptVersion === failure.version) return;
    // After a refusal, the service is not started again and again.
    if ((await this.#options.goBack('discard', failure.version)) !== null)
      this.#keptVersion = failure.version;
  }

  async #return({ node, version, phase }: Return): Promise<void> {
    const { client, goBack, findLoss, log } = this.#options;
    if (this.#hasRestarted || this.#system?.state !== 'good') return;
    if (this.#noReturn === undefined) {
      // This takes a while, so the state must be read again afterwards.
      this.#noReturn = await goBack('verify', version);
      return;
    }
    if (phase !== 'restart' || this.#noReturn !== null || (await findLoss()) !== null) return;
    // The previous version may be one that uncordons nothing without an update source.
    await uncordon(client, node);
    log.warn(
      { version },
      'this machine leaves a version that has failed, and restarts with the previous one',
    );
    this.#noReturn = await goBack('switch', version);
    this.#hasRestarted = this.#noReturn === null;
  }

  async #takeTurn(turn: Turn, state: RolloutState): Promise<void> {
    const { restart, findLoss, clock, log } = this.#options;
    this.#rolledOut = turn.isByHand ? null : turn.version;
    if (turn.isFresh && hasFailed(this.#system, turn.version)) return;
    const isInstalled = this.#system?.other?.version === turn.version && this.#system.other.state === 'trial';
    if (turn.phase === 'install' && !isInstalled && !turn.isByHand && this.#system?.version !== turn.version)
      await this.#install(turn, state);
    if (turn.phase !== 'restart' || !isInstalled || this.#hasRestarted) return;
    this.#restartAtMilliseconds ??= clock.now() + (turn.isByHand ? byHandMilliseconds : 0);
    if (clock.now() < this.#restartAtMilliseconds || (await findLoss()) !== null) return;
    this.#hasRestarted = true;
    log.warn({ version: turn.version }, 'this machine restarts with a new version of the system');
    restart();
  }

  async #install(turn: Turn, state: RolloutState): Promise<void> {
    const { clock, install, log, readSystem } = this.#options;
    if (this.#retry.version !== turn.version)
      this.#retry = { version: turn.version, afterMilliseconds: 0, failures: 0 };
    if (clock.now() < this.#retry.afterMilliseconds) return;
    try {
      await install(turn, state);
      this.#problem = null;
    } catch (error) {
      this.#problem = messageOf(error);
      const { failures } = this.#retry;
      const waitMilliseconds = backoff(failures, {
        first: firstRetryMilliseconds,
        max: maxRetryMilliseconds,
      });
      this.#retry = {
        version: turn.version,
        afterMilliseconds: clock.now() + Math.max(waitMilliseconds, requestedPause(error)),
        failures: failures + 1,
      };
      log.warn(
        { version: turn.version },
        `the new version of the system was not installed: ${this.#problem}`,
      );
    }
    this.#system = readSystem();
  }

  /** A machine that was cut off may have been retired, and then gets a new Node without its facts. */
  publishAgain(): void {
    this.#published = '';
  }

  async publish(): Promise<void> {
    const name = this.#options.nodeName();
    if (this.#system === null || name === null) return;
    const { source, readStatus, holds, isWitness, manifests = null } = this.#options;
    const facts: SystemFacts = factsOf(this.#system, {
      problem: this.#problem,
      holds: holds(),
      canReturn: true,
      isWitness: isWitness || undefined,
      noReturn: this.#noReturn,
      source: readStatus ? await publishedSource(source, readStatus) : source,
      ...(manifests === null ? {} : { manifests }),
    });
    const text = JSON.stringify(facts);
    if (text === this.#published) return;
    const ref = { ...resources.nodes, namespace: '', name };
    const body = { metadata: { annotations: { [systemAnnotation]: text } } };
    await this.#options.client.patch(ref, { kind: 'merge', body });
    this.#published = text;
  }
}
