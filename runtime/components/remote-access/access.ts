/** Decides whether this machine connects to the relay, and starts or ends its tunnel. */

import path from 'node:path';
import type { RemoteAccessStatus } from '../../admin/remote-access.ts';
import { existsSync } from '../../base/host/files.ts';
import { type Problem, problemIf } from '../../base/problems/problem.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { parseEndpoint } from '../../peers/address-book.ts';
import { localEndpoint } from '../../peers/endpoint.ts';
import { fingerprintOf } from '../../peers/trust.ts';
import type { ComponentContext } from '../component.ts';
import { fleetSiteOf } from '../fleet/declaration.ts';
import { remoteAccess } from './declaration.ts';
import type { Machine } from './entrance.ts';
import { explainFailure, subject } from './explain-failure.ts';
import { listenerNameOfCluster, listenerNameOfSite, listenersPerSite } from './listeners.ts';
import type { Opening } from './opening.ts';
import { replaceKeyCommand } from './relay-config.ts';
import type { SiteKey } from './site-key.ts';
import { SshFiles } from './ssh-files.ts';
import { Tunnel } from './tunnel.ts';

const program = `/${remoteAccess.programs['openssh-client'][0]}`;

export class Access {
  readonly #context: ComponentContext;
  readonly #key: SiteKey;
  readonly #opening: Opening;
  readonly #files: SshFiles;
  readonly #machine: Machine;
  #current: { readonly plan: string; readonly tunnel: Tunnel; readonly stop: AbortController } | null = null;
  /** The opening that the log has last recorded; '' while access is closed. */
  #recorded = '';
  #cancelTimer = (): void => {};

  constructor(context: ComponentContext, key: SiteKey, opening: Opening) {
    this.#context = context;
    this.#key = key;
    this.#opening = opening;
    this.#files = new SshFiles(path.join(path.dirname(context.config().containers.request), 'remote-access'));
    this.#machine = machineOf(context);
    this.#files.erase();
  }

  /** Call it after each change of the settings, the key or the opening. */
  update(): void {
    const { clock, log, signal } = this.#context;
    if (signal.aborted) return;
    const { millisecondsLeft } = this.#opening.now();
    this.#cancelTimer();
    if (millisecondsLeft > 0) this.#cancelTimer = clock.after(millisecondsLeft + 1, () => this.update());
    this.#record();
    const wanted = this.#recorded === '' ? null : this.#plan();
    const plan = JSON.stringify(wanted);
    if (plan === (this.#current?.plan ?? 'null')) return;
    this.#disconnect();
    if (wanted === null) return;
    const stop = new AbortController();
    const parts = { machine: this.#machine, files: this.#files, clock, log, signal: stop.signal };
    this.#current = { plan, stop, tunnel: new Tunnel({ ...wanted, ...parts }) };
  }

  stop(): void {
    this.#cancelTimer();
    this.#disconnect();
    if (this.#recorded !== '') this.#context.log.info('remote access is closed');
  }

  /** Returns why this machine cannot connect, as sentences; otherwise null. */
  obstacle(): string | null {
    const { relay, hostKeys } = this.#settings();
    if (relay === '' || hostKeys.length === 0)
      return `The addon remote-access lacks the setting ${relay === '' ? 'relay' : 'hostKeys'}. Run: trivet enable remote-access --set relay=HOST:PORT --set hostKeys=@FILE`;
    return existsSync(program)
      ? null
      : `The addon remote-access needs ${program}. Install OpenSSH’s client, for example with "apt install openssh-client".`;
  }

  problems(): readonly Problem[] {
    const failure = this.#current?.tunnel.failure;
    const isInFleet = fleetSiteOf(this.#context.config()) !== null;
    if (failure) return [explainFailure(failure, { ...this.#settings(), isInFleet })];
    const damage = `The Secret with the site’s key for the relay is damaged. Make a new key, and give it to the relay: ${replaceKeyCommand}`;
    return problemIf('AddonMisconfigured', subject, this.obstacle() ?? (this.#key.isDamaged && damage));
  }

  status(): RemoteAccessStatus {
    const { relay, user, open } = this.#settings();
    const { millisecondsLeft, operator } = this.#opening.now();
    const name = this.#context.nodeName() ?? 'This machine';
    const state = `${name} is ${this.#current?.tunnel.isConnected ? '' : 'not yet '}connected to the relay`;
    const limited =
      millisecondsLeft === 0
        ? 'Remote access is closed.'
        : `Remote access is open for ${Math.ceil(millisecondsLeft / 60_000)} min, by ${operator}. ${state}.`;
    return {
      listenerName: this.#listenerName(),
      publicKey: this.#key.value?.publicKey ?? null,
      relay,
      user,
      isAlwaysOpen: open === 'always',
      secondsLeft: Math.ceil(millisecondsLeft / 1_000),
      fingerprint: this.#machine.fingerprint,
      text: open === 'always' ? `Remote access is always open. ${state}.` : limited,
    };
  }

  #settings() {
    return addonSettings(this.#context.config(), 'remote-access');
  }

  #listenerName(): string {
    const config = this.#context.config();
    const site = fleetSiteOf(config);
    if (site !== null) return listenerNameOfSite(site.name);
    return listenerNameOfCluster(this.#context.credentials().clusterId);
  }

  #plan() {
    const { members } = this.#context;
    const { user, hostKeys, relay: address } = this.#settings();
    const [relay, listenerName, key] = [parseEndpoint(address, 22), this.#listenerName(), this.#key.value];
    // A large site has too few listeners for all of its machines.
    const staysOut = members.ownRole() === 'spare' && (members.known()?.length ?? 0) > listenersPerSite / 2;
    if (relay === null || key === null || staysOut || this.obstacle()) return null;
    return { relay, user, hostKeys, listenerName, privateKey: key.privateKey };
  }

  /** Logs each opening, also one that another machine or a restart has brought. */
  #record(): void {
    const { relay, open } = this.#settings();
    const { serial, operator, millisecondsLeft } = this.#opening.now();
    const cause = open === 'always' ? open : millisecondsLeft > 0 && serial;
    const state = cause === false ? '' : `${relay} ${cause}`;
    if (state === this.#recorded) return;
    this.#recorded = state;
    const facts = open === 'always' ? { open } : { operator, seconds: Math.ceil(millisecondsLeft / 1_000) };
    if (state === '') this.#context.log.info('remote access is closed');
    else this.#context.log.info({ relay, ...facts }, 'remote access is open');
  }

  #disconnect(): void {
    this.#current?.stop.abort();
    this.#current = null;
    this.#files.erase();
  }
}

function machineOf({ config, credentials }: ComponentContext): Machine {
  return {
    fingerprint: fingerprintOf(credentials().privateKey),
    portOf: (service) => {
      const { peers, api } = config();
      const dashboard = addonSettings(config(), 'dashboard');
      // The port of a disabled dashboard may belong to an application.
      if (service === 'dashboard' && !dashboard.enabled) return null;
      return localEndpoint({ peers, api, dashboard: { ...api, port: dashboard.port } }[service]);
    },
  };
}
