/** Simulates the parts of a two-slot machine that a rollout can observe. A restart takes a moment. */

import type { SystemStatus } from '../../../admin/protocol.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/logging/log.ts';
import { protocol } from '../../../base/protocol.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { TrialVerdict } from '../../../machine/updates/judge-trial.ts';
import { ModelSlots } from '../../../machine/updates/testing/model-slots.ts';
import type { SourceFacts } from '../../nodes/system-facts.ts';
import { startOwnMachine } from '../own-machine.ts';

export interface MachineOptions {
  readonly name: string;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly source: SourceFacts | null;
  /** A hash of the images' manifests. Default: they have none. */
  readonly manifests?: string | null;
  /** Whether this version becomes healthy. */
  readonly isGood: (version: string) => boolean;
  /** Whether this version reaches the source. Default: all do. */
  readonly isConnected?: (version: string) => boolean;
  /** Simulates other versions of Trivet. Default: all versions have today's protocol. */
  readonly protocolOf?: (version: string) => number;
  /** Called when the machine starts a version. */
  readonly onStart: (version: string) => void;
}

const restartMilliseconds = 60_000;

export class SimulatedMachine {
  readonly name: string;
  isOnline = true;
  readonly slots = new ModelSlots({ name: 'kitchen', version: '1', architecture: 'x86_64', target: 'cloud' });
  readonly #options: MachineOptions;
  #agent: { readonly stop: () => void };

  constructor(options: MachineOptions) {
    this.name = options.name;
    this.#options = options;
    this.#agent = this.#start();
  }

  get system(): SystemStatus {
    return this.slots.status();
  }

  stop(): void {
    this.#agent.stop();
  }

  /** Cuts the power. The machine starts again by itself. */
  restart(): void {
    if (!this.isOnline) return;
    this.isOnline = false;
    this.#agent.stop();
    this.#options.clock.after(restartMilliseconds, () => {
      this.#boot();
      this.isOnline = true;
      this.#agent = this.#start();
    });
  }

  #boot(): void {
    const { isGood, onStart, isConnected } = this.#options;
    const left = this.system.version;
    const version = this.slots.boot();
    if (version !== left) onStart(version);
    while (this.system.state === 'trial') {
      let verdict: TrialVerdict = isGood(version)
        ? { kind: 'good', why: '' }
        : { kind: 'unhealthy', reason: '' };
      if (isConnected?.(version) === false) verdict = { kind: 'noContact', reason: '', lost: ['source'] };
      if (this.slots.conclude(verdict)) this.slots.boot();
    }
  }

  #start(): { readonly stop: () => void } {
    const { client, clock, log, source } = this.#options;
    return startOwnMachine({
      client,
      clock,
      log,
      source,
      nodeName: () => this.name,
      findLoss: async () => null,
      machine: {
        manifests: this.#options.manifests ?? null,
        readSystem: () => this.system,
        install: async ({ version }) => this.slots.stage(version),
        holds: () => null,
        protocol: this.#options.protocolOf?.(this.system.version) ?? protocol,
        copies: () => [
          { sha256: Buffer.from(this.system.version).toString('hex').padEnd(64, '0'), sizeBytes: 1 },
        ],
        offerToBlanks: () => {},
        tidy: () => {},
        stopPods: async () => {},
        restart: () => this.restart(),
        probeContacts: async () => ({ source: this.#options.isConnected?.(this.system.version) ?? true }),
        changeSlots: async (step, version) => {
          const refusal = this.slots.change(step, version);
          if (step === 'switch' && refusal === null) this.restart();
          return refusal;
        },
      },
    });
  }
}
