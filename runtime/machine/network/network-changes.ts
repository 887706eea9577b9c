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
    const { waiting } = this.#state;
    const tries = waiting && isDeepStrictEqual(waiting.request, request) ? waiting.tries : 0;
    if (tries >= maxTries)
      return this.#store({ waiting: { request, tries, failure: waiting?.failure ?? interrupted } });
    this.#store({ waiting: { request, tries: tries + 1, failure: null } });
    await this.retry();
  }

  /**
   * Tries the request that went back again. Head office publishes a password before the router has it, so the
   * request may be right by the time that the machine has lost its contact.
   * @returns whether it has passed
   */
  async retry(): Promise<boolean> {
    const { accepted, waiting } = this.#state;
    if (waiting === null) return false;
    const { links } = this.#context;
    const { request } = waiting;
    const failure = await this.#try(
      changedFields(accepted, request, this.usesWifi),
      request.probes,
      async (next) => signsToKeep(await links.observe(request.probes), next),
    );
    if (failure === null) this.#store({ accepted: request, waiting: null, pageFailure: null });
    else if (failure !== waiting.failure) this.#store({ waiting: { ...waiting, failure } });
    return failure === null;
  }

  /** Tries what a person has entered on the page. @returns whether it has passed */
  async enter(fields: NetworkFields): Promise<boolean> {
    const { clock, paths } = this.#context;
    const failed = (text: string) => ({ pageFailure: { text, at: clock.wallNow(), bootId: null } });
    this.#store({ pageFailure: { ...failed(interrupted).pageFailure, bootId: this.#context.bootId } });
    const signs: Sign[] = fields.wifi === undefined ? ['contact'] : ['joined', 'contact'];
    const failure = await this.#try(fields, [], async () => signs, true);
    if (failure === null && fields.wifi !== undefined)
      writeFileDurably(paths.toPassOn, toPassOnRecord.encode(fields.wifi as NetworkFields));
    this.#store(failure === null ? { pageFailure: null } : failed(failure));
    return failure === null;
  }

  /** Returns what is wrong with a change, without a trial; otherwise null. */
  findFault(fields: NetworkFields): string | null {
    try {
      const { wifi } = settingsIn(withNetwork(this.#text, fields)).network;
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

  /** @returns why the change went back; null if it stays */
  async #try(
    fields: NetworkFields,
    probes: readonly string[],
    demand: (next: MachineSettings) => Promise<readonly Sign[]>,
    needsProof = false,
  ): Promise<string | null> {
    const { links, paths, log, save } = this.#context;
    const fault = this.findFault(fields);
    if (fault !== null) return fault;
    const text = withNetwork(this.#text, fields);
    const [before, next] = [this.settings, settingsIn(text)];
    const isSame = isDeepStrictEqual(machineNetworkFiles(before.network), machineNetworkFiles(next.network));
    if (isSame && !needsProof) return null;
    const signs = await demand(next);
    log(`The machine tries new settings of its network: ${Object.keys(fields).join(', ')}.`);
    await links.use(next.network);
    await links.forgetNeighbours();
    const failure = await this.#watch(signs, signs.includes('server') ? probes : []);
    if (failure !== null) {
      await links.use(before.network);
      log(`The network is as before again. ${failure}`);
      return failure;
    }
    writeFileDurably(paths.unsaved, text);
    this.#text = text;
    log('The new settings of the network have passed their trial.');
    await save();
    return null;
  }

  /** Two looks in a row must be good, because the first one may still see the old network. */
  async #watch(signs: readonly Sign[], probes: readonly string[]): Promise<string | null> {
    const { links, clock } = this.#context;
    const began = clock.now();
    for (let wasGood = false; ;) {
      await pause(clock, lookMilliseconds, never);
      const now = await links.observe(probes);
      const loss = explainLoss(signs, now);
      if (loss === null && wasGood) return null;
      const limit = signs.includes('joined') && !now.has('joined') ? joinMilliseconds : trialMilliseconds;
      if (loss !== null && clock.now() - began >= limit) return loss;
      wasGood = loss === null;
    }
  }

  #store(changes: Partial<NetworkState>): void {
    this.#state = { ...this.#state, ...changes };
    writeFileDurably(this.#context.paths.state, networkStateRecord.encode(this.#state));
  }
}
