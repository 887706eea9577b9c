/**
 * Brings this node's HAProxy in line with a routing table. It asks HAProxy for its state each time, so either
 * of them can restart without the other.
 */

import { readFile } from '../../../base/host/async-files.ts';
import { monotonicNow } from '../../../base/host/time.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { type RoutingTable, type Scheme, schemes } from '../routes/route.ts';
import { ProxyControl, type ProxyLoad } from './control.ts';
import { ProxyFiles } from './files.ts';
import {
  type ConfigOptions,
  type ProxyConfig,
  type ProxyHost,
  type ProxySettings,
  planConfig,
} from './plan-config.ts';
import { poll } from './poll.ts';
import { checkConfig, findRefused, validateProgram } from './program.ts';
import { configText, type EndpointsOf, serverCommands } from './servers.ts';

export interface ProxyOptions extends ProxyHost {
  readonly program: string;
  /** Makes the fallback certificate with its key, in PEM. */
  readonly selfSigned: () => Promise<string>;
}

export interface Wanted {
  readonly table: RoutingTable;
  readonly endpointsOf: EndpointsOf;
  readonly settings: ProxySettings;
  /** The schemes whose ports belong to pods. */
  readonly reserved: readonly Scheme[];
}

export type Outcome =
  /** `occupied` has the schemes that are not served. `reloading` still serves the previous routes. */
  | { readonly kind: 'current' | 'reloading' | 'starting' | 'noPorts'; readonly occupied: readonly Scheme[] }
  | { readonly kind: 'noProgram'; readonly sentence: string }
  /** The caller must plan again without these objects. */
  | { readonly kind: 'refused'; readonly objects: ReadonlyMap<ApiObject, string> };

/** Each worker delays the next reload by this time, so that fast changes do not fill the memory with them. */
const pausePerWorkerMilliseconds = 250;
const noEndpoints: EndpointsOf = () => ({ serving: [], lost: [] });

export class Haproxy {
  /** The connections at the last call of `apply`; null if HAProxy did not run. */
  load: ProxyLoad | null = null;
  readonly #host: ProxyOptions;
  readonly #control: ProxyControl;
  readonly #files: ProxyFiles;
  #fallbackPem: string | null = null;
  /** The last configuration that HAProxy has checked, with its inputs. */
  #accepted: { readonly table: RoutingTable; readonly key: string; readonly config: ProxyConfig } | null =
    null;
  #written = '';
  #reloadedAt = Number.NEGATIVE_INFINITY;

  constructor(host: ProxyOptions) {
    this.#host = host;
    this.#control = new ProxyControl(host.directory);
    this.#files = new ProxyFiles(host.directory);
  }

  /** Calls must not overlap. Repeat the call soon, unless the outcome is `current`. */
  async apply({ table, endpointsOf, settings, reserved }: Wanted): Promise<Outcome> {
    if (this.#fallbackPem === null) {
      const sentence = await validateProgram(this.#host.program);
      if (sentence !== null) return { kind: 'noProgram', sentence };
      this.#fallbackPem = await this.#files.prepare(this.#host.selfSigned);
    }
    const { worker, occupied } = await this.#observe(reserved);
    this.load = worker?.load ?? null;
    if (occupied.length === schemes.length) {
      await this.#halt();
      return { kind: 'noPorts', occupied };
    }
    // Endpoints go first, because they must not wait for the check of new routes.
    const before = this.#accepted?.config;
    let hasServers = worker !== null && before !== undefined && (await this.#setServers(before, endpointsOf));
    const free = schemes.filter((scheme) => !occupied.includes(scheme));
    const options = { ...settings, ...this.#host, schemes: free, fallbackPem: this.#fallbackPem };
    const config = await this.#plan(table, options, worker?.description);
    if ('kind' in config) return config;
    this.#write(config, endpointsOf);
    if (worker === null) return { kind: 'starting', occupied };
    if (config !== before) hasServers = await this.#setServers(config, endpointsOf);
    const isCurrent =
      (hasServers && worker.description === config.description) || (await this.#reload(worker.pid));
    if (isCurrent) this.#files.prune(config);
    return { kind: isCurrent ? 'current' : 'reloading', occupied };
  }

  /** Ends HAProxy, and removes the keys. */
  async stop(): Promise<void> {
    await this.#halt();
    this.#files.erase();
    this.#fallbackPem = null;
  }

  async #halt(): Promise<void> {
    const mayBeStarting = this.#written !== '';
    this.#files.withdraw();
    this.#written = '';
    // An HAProxy that has just read its configuration has no socket yet.
    if (await poll(() => this.#control.terminate(), mayBeStarting ? 40 : 1))
      await poll(async () => (await this.#control.worker()) === null);
  }

  async #observe(reserved: readonly Scheme[]) {
    let worker = await this.#control.worker();
    const isOwn = (scheme: Scheme) => worker?.description.split(' ').includes(scheme);
    if (schemes.every(isOwn)) return { worker, occupied: reserved };
    const listening = await listeningPorts();
    // Ask again, because the ports may belong to an HAProxy that has started meanwhile.
    worker = await this.#control.worker();
    const isForeign = (scheme: Scheme) => !isOwn(scheme) && listening.has(this.#host.ports[scheme]);
    return { worker, occupied: schemes.filter((scheme) => reserved.includes(scheme) || isForeign(scheme)) };
  }

  async #plan(
    table: RoutingTable,
    options: ConfigOptions,
    running: string | undefined,
  ): Promise<ProxyConfig | Outcome> {
    const key = JSON.stringify(options);
    if (this.#accepted?.table === table && this.#accepted.key === key) return this.#accepted.config;
    const config = planConfig(table, options);
    const check = (candidate: ProxyConfig) =>
      checkConfig(
        this.#host.program,
        this.#files.write('candidate.cfg', candidate, configText(candidate, noEndpoints)),
      );
    const isKnown = [running, this.#accepted?.config.description].includes(config.description);
    const complaint = isKnown ? null : await check(config);
    if (complaint === null) {
      this.#accepted = { table, key, config };
      return config;
    }
    const objects = await findRefused(table, (part) => check(planConfig(part, options)));
    if (objects.size === 0) throw new Error(`HAProxy refuses its configuration: ${complaint}`);
    return { kind: 'refused', objects };
  }

  /** The file always has the current endpoints, in case HAProxy restarts while the agent is down. */
  #write(config: ProxyConfig, endpointsOf: EndpointsOf): void {
    const text = configText(config, endpointsOf);
    if (text !== this.#written) this.#files.write('haproxy.cfg', config, text);
    this.#written = text;
  }

  async #setServers({ backends }: ProxyConfig, endpointsOf: EndpointsOf): Promise<boolean> {
    return this.#control.changeServers(serverCommands(backends, await this.#control.servers(), endpointsOf));
  }

  /** Returns false if the last reload is too recent. */
  async #reload(oldPid: number): Promise<boolean> {
    const workers = await this.#control.countWorkers();
    if (monotonicNow() - this.#reloadedAt < workers * pausePerWorkerMilliseconds) return false;
    await this.#control.reload();
    const isReplaced = await poll(async () => ((await this.#control.worker())?.pid || oldPid) !== oldPid);
    this.#reloadedAt = monotonicNow();
    if (!isReplaced) throw new Error('HAProxy has not loaded the new routes');
    return true;
  }
}

/** The agent may not bind ports below 1024, so it cannot simply try. */
async function listeningPorts(): Promise<ReadonlySet<number>> {
  const tables = await Promise.all(
    ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => '')),
  );
  return new Set(
    [...tables.join('').matchAll(/:(\w{4}) 0+:0000 0A /g)].map(([, port]) => Number(`0x${port}`)),
  );
}
