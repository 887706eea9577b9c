/** Runs the components of one node, and passes requests, leadership and changes of settings on to them. */

import { setMaxListeners } from 'node:events';
import type { AddonStatus } from '../../admin/addons.ts';
import { dispatch } from '../../admin/methods.ts';
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { delayOf, sentencesOf } from '../../base/problems/problem.ts';
import { Trigger } from '../../base/repeat.ts';
import { within } from '../../base/within.ts';
import type { MetricPage } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { PageFolder } from '../../kubernetes/node/connections/agent-pages.ts';
import type {
  Component,
  ComponentContext,
  NodeCall,
  NodeServices,
  ProblemSource,
  RunningComponent,
  Server,
  UsableComponents,
} from '../component.ts';
import { Latest } from './latest.ts';
import { RightsGuard } from './rights.ts';
import { type Run, Supervisor } from './supervisor.ts';

/** Calls `lead` whenever this node gets the lease with this name. Resolves after `signal` has aborted. */
export type Elect = (
  name: string,
  lead: (context: ControllerContext, server: Server) => void,
  signal: AbortSignal,
) => Promise<void>;

/** A request for a held component waits this long for its start. */
const startMilliseconds = 10_000;

export class ComponentRunner {
  readonly #supervisors: readonly Supervisor[];
  readonly #services: NodeServices;
  readonly #elect: Elect;
  readonly #rights = new Map<string, RightsGuard>();
  readonly #workloads = new Latest<ControllerContext & { readonly server: Server }>();
  readonly #configChanges = new Trigger();
  /** The components that wait for the machine's first pods. */
  readonly #held = new Set<Supervisor>();
  #isClosed = false;

  /** Nothing starts before the first call of `update`. */
  constructor(components: readonly Component[], services: NodeServices, elect: Elect) {
    this.#services = services;
    this.#elect = elect;
    this.#supervisors = components.map(
      (component) =>
        new Supervisor({
          ...services,
          component,
          start: (run) => this.#start(component, run),
          standForLeader: (run, running) => this.#standForLeader(component, run, running),
        }),
    );
  }

  /** Call this after each change of the configuration. */
  update(): void {
    for (const supervisor of this.#supervisors) if (!this.#held.has(supervisor)) supervisor.update();
    this.#configChanges.fire();
  }

  /** Delays the components with `startsAfterPods`. Call it before `update`. */
  holdUntil(podsStarted: Promise<void>): void {
    for (const one of this.#supervisors) if (one.component.startsAfterPods) this.#held.add(one);
    void podsStarted.then(() => {
      for (const one of this.#held) this.#release(one);
    });
  }

  /** Resolves when the component runs for the first time. Stays pending if it never does. */
  started<Name extends keyof UsableComponents>(name: Name): Promise<UsableComponents[Name]> {
    return this.#firstRun(this.#named(name)) as Promise<UsableComponents[Name]>;
  }

  /** Tells the components that this node holds the lease `workloads`, until `context.signal` aborts. */
  leadWorkloads(context: ControllerContext, server: Server): void {
    this.#workloads.set({ ...context, server });
  }

  /** Returns null while the component does not run. */
  get<Name extends keyof UsableComponents>(name: Name): UsableComponents[Name] | null {
    return (this.#named(name)?.current.value?.running as UsableComponents[Name] | undefined) ?? null;
  }

  /** Returns a full sentence about the recent failures of a component; null if there were none. */
  failureOf(name: string): string | null {
    return this.#named(name)?.failure() ?? null;
  }

  /** The names of the failing components that cannot be disabled. They make an update fail its trial. */
  failing(): readonly string[] {
    return this.#supervisors.flatMap(({ component, isFailing }) =>
      isFailing && !component.isEnabled ? component.name : [],
    );
  }

  problems(): readonly Problem[] {
    const own = this.#runs().flatMap(({ scope, running }) => scope.attempt(() => running.problems?.()) ?? []);
    return [...this.#supervisors.flatMap((supervisor) => supervisor.problem() ?? []), ...own];
  }

  statusOf(name: string): Pick<AddonStatus, 'state' | 'problems' | 'details'> {
    const supervisor = this.#named(name);
    if (!supervisor?.isEnabled)
      return { state: supervisor?.hasStopped === false ? 'stopping' : 'disabled', problems: [], details: [] };
    const { scope, running } = supervisor.current.value ?? {};
    const isDue = (one: Problem) => delayOf(one) === 0 || this.get('problems')?.isDue(one);
    const awaited = scope?.attempt(() => running?.waitsFor?.());
    const warnings = scope?.attempt(() => running?.problems?.().filter(isDue).map(sentencesOf)) ?? [];
    const problems = [...new Set([supervisor.failure() ?? [], awaited ?? [], warnings].flat())];
    const details = scope?.attempt(() => running?.details?.()) ?? [];
    if (awaited) return { state: 'waiting', problems, details };
    if (problems.length > 0) return { state: 'degraded', problems, details };
    return { state: running === undefined ? 'starting' : 'running', problems, details };
  }

  /** Reads the problems of one component, or of all. Rejects if the API does not answer. */
  async clusterProblems(name?: string): Promise<readonly Problem[]> {
    const sources = [...this.clusterSources()].filter(([one]) => one === (name ?? one));
    return (await Promise.all(sources.map(([, read]) => read()))).flat();
  }

  /** Returns `clusterProblems` of each running component, by its name. */
  clusterSources(): ReadonlyMap<string, ProblemSource> {
    const sources = new Map<string, ProblemSource>();
    for (const { component, current } of this.#supervisors) {
      const run = current.value;
      const read = run?.running.clusterProblems;
      if (run && read) sources.set(component.name, async () => await run.scope.run(read));
    }
    return sources;
  }

  /** Passes an administration request to a component. Rejects with `AdminRefusal`. */
  async answer(name: string, call: AdminCall): Promise<unknown> {
    const supervisor = this.#named(name);
    if (this.#isClosed)
      throw new AdminRefusal('unavailable', 'The agent of this machine is stopping: try again.');
    if (supervisor?.isLeftToOthers && supervisor.component.isEnabled?.(this.#services.config()))
      throw new AdminRefusal(
        'notPossible',
        `This machine is a witness, and does not run "${name}". Ask another one, with --node or --server.`,
      );
    if (!supervisor?.isEnabled)
      throw new AdminRefusal('disabled', `"${name}" is not enabled. To switch it on: trivet enable ${name}`);
    if (this.#release(supervisor))
      await within(startMilliseconds, this.#firstRun(supervisor), this.#services.clock);
    const run = supervisor.current.value;
    const answer = run?.scope.run(() => dispatch(run.running.methods ?? {}, call));
    if (answer) return await answer;
    throw new AdminRefusal(
      'unavailable',
      supervisor.failure() ?? `"${name}" is starting on this machine: try again.`,
    );
  }

  /**
   * Problems do not count here, because most are about users' objects or about servers outside of the site.
   */
  addonStates(): Readonly<Record<string, 'working' | 'waiting' | 'failing'>> {
    const addons = this.#supervisors.filter(({ component, isEnabled }) => component.isEnabled && isEnabled);
    return Object.fromEntries(
      addons.map(({ component, isFailing, current: { value: run } }) => {
        if (isFailing) return [component.name, 'failing'];
        const isClosed = ({ code }: Problem) => code === 'AddonPortClosed' || code === 'IngressDown';
        const waits =
          !run ||
          run.scope.attempt(() => run.running.waitsFor?.() || run.running.problems?.().some(isClosed));
        return [component.name, waits ? 'waiting' : 'working'];
      }),
    );
  }

  nodeCall(name: string): NodeCall | null {
    const run = this.#runs().find(({ running }) => Object.hasOwn(running.calls ?? {}, name));
    const call = run?.running.calls?.[name];
    return run && call ? (params, signal) => run.scope.run(() => call(params, signal)) : null;
  }

  pageFolder(name: string): PageFolder | null {
    const all = this.#runs().map(({ running }) => running.pages ?? {});
    return all.find((pages) => Object.hasOwn(pages, name))?.[name] ?? null;
  }

  metricPages(name: string): readonly MetricPage[] {
    const all = this.#runs().map(({ running }) => running.metrics ?? {});
    return all.flatMap((pages) => (Object.hasOwn(pages, name) && pages[name]) || []);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#supervisors.map((supervisor) => supervisor.close()));
  }

  #named(name: string): Supervisor | undefined {
    return this.#supervisors.find(({ component }) => component.name === name);
  }

  /** Returns false if the component was not held. */
  #release(supervisor: Supervisor): boolean {
    if (!this.#held.delete(supervisor)) return false;
    supervisor.update();
    return true;
  }

  #firstRun(supervisor: Supervisor | undefined): Promise<RunningComponent> {
    const found = new AbortController();
    return new Promise<RunningComponent>((resolve) =>
      supervisor?.current.follow(({ running }) => resolve(running), found.signal),
    ).finally(() => found.abort());
  }

  #runs() {
    return this.#supervisors.flatMap(({ current }) => current.value ?? []);
  }

  async #start(component: Component, run: Run): Promise<RunningComponent> {
    const { signal, scope } = run;
    const { server, members } = this.#services;
    const code = await component.load();
    const rights = new RightsGuard(component.name, code, this.#services);
    signal.throwIfAborted();
    const guard: ComponentContext['guard'] = (listener) => scope.guard(listener, signal);
    // Each call of `#use` adds listeners for the whole run, and components call `use` for each of their jobs.
    const used = new Map<string, Promise<unknown>>();
    const use: ComponentContext['use'] = (name) => {
      if (signal.aborted || !used.has(name)) used.set(name, this.#use(name, run));
      return used.get(name) as Promise<UsableComponents[typeof name]>;
    };
    const limited = rights.server(scope.server(server));
    const running = await code.start({
      ...this.#services,
      signal,
      guard,
      configChanges: { listen: (listener, until) => this.#configChanges.listen(guard(listener), until) },
      server: limited,
      client: rights.client(limited),
      members: { ...members, listen: (listener) => members.listen(guard(listener)) },
      use,
    });
    this.#rights.set(component.name, rights);
    return running;
  }

  #use<Name extends keyof UsableComponents>(
    name: Name,
    { signal, restart }: Run,
  ): Promise<UsableComponents[Name]> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      signal.addEventListener('abort', () => reject(signal.reason));
      const supervisor = this.#named(name);
      if (supervisor) this.#release(supervisor);
      supervisor?.current.follow((used) => {
        used.signal.addEventListener('abort', restart, { signal });
        resolve(used.running as UsableComponents[Name]);
      }, signal);
    });
  }

  async #standForLeader({ name, lease }: Component, run: Run, { lead }: RunningComponent): Promise<void> {
    const rights = this.#rights.get(name);
    if (lead === undefined || rights === undefined || this.#services.config().node.witness) return;
    const { scope } = run;
    const leadInScope = (context: ControllerContext, server: Server): void => {
      const signal = AbortSignal.any([context.signal, run.signal]);
      setMaxListeners(0, signal);
      const informers = scope.informers(context.informers, signal);
      const limited = rights.server(scope.server(server));
      scope.attempt(() => lead(rights.term({ ...context, informers, signal }, limited), limited));
    };
    if (lease === 'workloads') this.#workloads.follow((term) => leadInScope(term, term.server), run.signal);
    else await this.#elect(name, leadInScope, run.signal);
  }
}
