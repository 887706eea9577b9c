/**
 * Gives each change of the network a trial. A change on trial is only in `/run`, so a power cut undoes it. It
 * reaches the disk after it has passed.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Clock, pause } from '../../base/clock.ts';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import type { MachineSettings } from '../../config/machine/machine-schema.ts';
import type { Network } from '../../config/machine/network-schema.ts';
import { machineNetworkFiles } from '../../config/machine/read-settings.ts';
import type { NetworkFields } from '../../config/machine/site-network.ts';
import { YamlFaultsError } from '../../config/yaml-faults.ts';
import {
  type NetworkPaths,
  type NetworkRequest,
  type NetworkState,
  networkStateRecord,
  toPassOnRecord,
} from './network-state.ts';
import type { OpenPage } from './open-page.ts';
import {
  type Contact,
  changedFields,
  explainLoss,
  type Sign,
  settingsIn,
  signsToKeep,
  withNetwork,
} from './plan-change.ts';

/** The machine's links. Tests replace them. */
export interface Links {
  /** Makes the links match these settings, and changes nothing that matches already. */
  use(network: Network, page?: OpenPage): Promise<void>;
  /** Takes a few seconds. `server` means that one of the probes accepts a connection. */
  observe(probes?: readonly string[]): Promise<Contact>;
  /** Makes the answers from before a change count no more. */
  forgetNeighbours(): Promise<void>;
  /** The address that a new router has given to a link with a fixed address, for the page. */
  leasedAddress(): string | null;
  /** The Wi-Fi settings of the image; null if it has no programs for Wi-Fi. */
  readonly imageWifi: { readonly country: string | undefined; readonly hasNetworks: boolean } | null;
  hasRadio(): boolean;
}

export interface NetworkContext {
  readonly links: Links;
  readonly paths: NetworkPaths;
  readonly clock: Clock;
  readonly bootId: string;
  readonly log: (line: string) => void;
  /** Begins to copy the file `unsaved` to the boot partition. */
  readonly save: () => Promise<void>;
}

/** Enough for a switch with a spanning tree, DHCP, and the other machines of the cluster. */
const trialMilliseconds = 120_000;
/** A machine that has not joined its Wi-Fi network by then has a wrong name or password. */
export const joinMilliseconds = 45_000;
const lookMilliseconds = 4_000;
/** A change that keeps crashing the machine is given up after this number of trials. */
const maxTries = 3;
const interrupted = 'The machine lost its power or restarted during the trial.';
const never = new AbortController().signal;

type Waiting = NonNullable<NetworkState['waiting']>;
/** `undecided`: the old settings are in force, and nothing speaks against the request yet. */
type Outcome = 'passed' | 'undecided' | { readonly failure: string };

export class NetworkChanges {
  readonly #context: NetworkContext;
  #text: string;
  #state: NetworkState;

  /** @param text the `machine.yaml` that is in force */
  constructor(context: NetworkContext, text: string) {
    this.#context = context;
    this.#text = text;
    this.#state = networkStateRecord.decode(readTextIfPresent(context.paths.state));
  }

  get settings(): MachineSettings {
    return settingsIn(this.#text);
  }

  get usesWifi(): boolean {
    return Boolean(this.settings.network.wifi?.networks.length || this.#context.links.imageWifi?.hasNetworks);
  }

  get state(): NetworkState {
    return this.#state;
  }

  /** Tries what the cluster asks for. */
  async request(request: NetworkRequest): Promise<void> {
    if (!isDeepStrictEqual(this.#state.waiting?.request, request))
      this.#store({ waiting: { request, tries: 0, failure: null } });
    await this.retry();
  }

  /**
   * Tries the request that has not passed yet. Head office publishes a password before the router has it, so
   * a request that went back may be right by the time that the machine has lost its contact.
   * @returns whether it has passed
   */
  async retry(): Promise<boolean> {
    const { accepted, waiting } = this.#state;
    if (waiting === null) return false;
    const { request, tries } = waiting;
    const fields = changedFields(accepted, request, this.usesWifi);
    const fault = tries >= maxTries ? interrupted : this.findFault(fields);
    const outcome: Outcome = fault === null ? await this.#tryRequest(fields, waiting) : { failure: fault };
    if (outcome === 'passed') this.#store({ accepted: request, waiting: null, pageFailure: null });
    else this.#store({ waiting: { ...waiting, ...(outcome !== 'undecided' && outcome) } });
    return outcome === 'passed';
  }

  /** Tries what a person has entered on the page. @returns whether it has passed */
  async enter(fields: NetworkFields): Promise<boolean> {
    const { clock, paths, bootId } = this.#context;
    this.#store({ pageFailure: { text: interrupted, at: clock.wallNow(), bootId } });
    const failure = await this.#try(fields, fields.wifi === undefined ? ['contact'] : ['joined', 'contact']);
    if (failure === null) {
      await this.#keep(fields);
      if (fields.wifi !== undefined)
        writeFileDurably(paths.toPassOn, toPassOnRecord.encode(fields.wifi as NetworkFields));
    }
    this.#store({
      pageFailure: failure === null ? null : { text: failure, at: clock.wallNow(), bootId: null },
    });
    return failure === null;
  }

  /** Returns what is wrong with a change, without a trial; otherwise null. */
  findFault(fields: NetworkFields): string | null {
    try {
      const { wifi } = this.#networkWith(fields);
      const lacksWifi =
        fields.wifi !== undefined && wifi?.networks.length && this.#context.links.imageWifi === null;
      return lacksWifi
        ? 'The image has no programs for Wi-Fi. Add "network: { wifi: {} }" to its recipe.'
        : null;
    } catch (error) {
      if (!(error instanceof YamlFaultsError)) throw error;
      return `It conflicts with the machine's other settings: ${error.message}`;
    }
  }

  async #tryRequest(fields: NetworkFields, waiting: Waiting): Promise<Outcome> {
    const { links } = this.#context;
    const { probes } = waiting.request;
    const next = this.#networkWith(fields);
    if (isDeepStrictEqual(machineNetworkFiles(this.settings.network), machineNetworkFiles(next)))
      return 'passed';
    const before = await links.observe(probes);
    const signs = signsToKeep(before, { next, changesWifi: 'wifi' in fields, hasProbes: probes.length > 0 });
    if (signs === null) return 'undecided';
    this.#store({ waiting: { ...waiting, tries: waiting.tries + 1 } });
    const failure = await this.#try(fields, signs, probes);
    if (failure !== null) return { failure };
    // The contact may only have come back by itself, as after a power cut, and the change may still be wrong.
    if (!before.has('contact') && !(await links.observe(probes)).has('server')) {
      await this.#switchTo(this.settings.network);
      if ((await this.#watch(['contact'], [], joinMilliseconds)) === null) return 'undecided';
      await this.#switchTo(next);
    }
    await this.#keep(fields);
    return 'passed';
  }

  /** @returns why the change went back; null if it is still in force */
  async #try(
    fields: NetworkFields,
    signs: readonly Sign[],
    probes: readonly string[] = [],
  ): Promise<string | null> {
    const { links, log } = this.#context;
    log(`The machine tries new settings of its network: ${Object.keys(fields).join(', ')}.`);
    await this.#switchTo(this.#networkWith(fields));
    const failure = await this.#watch(signs, signs.includes('server') ? probes : [], trialMilliseconds);
    if (failure === null) return null;
    await links.use(this.settings.network);
    log(`The network is as before again. ${failure}`);
    return failure;
  }

  async #keep(fields: NetworkFields): Promise<void> {
    const { paths, log, save } = this.#context;
    this.#text = withNetwork(this.#text, fields);
    writeFileDurably(paths.unsaved, this.#text);
    log('The new settings of the network have passed their trial.');
    await save();
  }

  #networkWith(fields: NetworkFields): Network {
    return settingsIn(withNetwork(this.#text, fields)).network;
  }

  async #switchTo(network: Network): Promise<void> {
    await this.#context.links.use(network);
    await this.#context.links.forgetNeighbours();
  }

  /** Two looks in a row must be good, because the first one may still see the old network. */
  async #watch(
    signs: readonly Sign[],
    probes: readonly string[],
    milliseconds: number,
  ): Promise<string | null> {
    const { links, clock } = this.#context;
    const began = clock.now();
    for (let wasGood = false; ;) {
      await pause(clock, lookMilliseconds, never);
      const now = await links.observe(probes);
      const loss = explainLoss(signs, now);
      if (loss === null && wasGood) return null;
      const limit = signs.includes('joined') && !now.has('joined') ? joinMilliseconds : milliseconds;
      if (loss !== null && clock.now() - began >= limit) return loss;
      wasGood = loss === null;
    }
  }

  #store(changes: Partial<NetworkState>): void {
    const state = { ...this.#state, ...changes };
    if (isDeepStrictEqual(state, this.#state)) return;
    writeFileDurably(this.#context.paths.state, networkStateRecord.encode(state));
    this.#state = state;
  }
}
