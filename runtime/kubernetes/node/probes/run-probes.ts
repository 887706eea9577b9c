/**
 * Runs the probes of all containers of this node. A container's liveness and readiness probes begin after its
 * startup probe has succeeded. (pkg/kubelet/prober)
 */

import { backoff } from '../../../base/backoff.ts';
import { pause } from '../../../base/clock.ts';
import { containerRulesOf, portsCondition } from '../../api/docker-rules.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type { Container, Pod, Probe } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import type { ObservedContainer, ProbeResults } from '../plan/observed.ts';
import { reportedStatus } from '../plan/observed.ts';
import type { PodFreezer } from '../pods/pod-freezer.ts';
import { askProbe, type ProbeResult } from './ask-probe.ts';
import { countResult, type ProbeCount } from './probe-count.ts';
import type { Probed } from './probed.ts';

export interface ProbesOptions
  extends Pick<NodeContext, 'engine' | 'clock' | 'tell' | 'onChange' | 'signal'> {
  readonly freezer?: Pick<PodFreezer, 'wasFrozenSince'> | undefined;
  readonly onResult?: (report: ProbeReport) => void;
}

export interface ProbeReport {
  readonly pod: Pod;
  readonly container: string;
  readonly kind: Kind;
  readonly result: Exclude<ProbeResult['kind'], 'skipped'>;
  readonly seconds: number;
}

interface Followed {
  /** The pod's UID. */
  readonly uid: string;
  results: ProbeResults;
  readonly ending: AbortController;
  /** Stops only the startup and liveness probes, which can cause a restart. */
  readonly restartProbes: AbortController;
}

type Kind = 'Startup' | 'Liveness' | 'Readiness';

interface ProbeRun {
  readonly pod: Pod;
  readonly probed: () => Probed;
  readonly kind: Kind;
  readonly probe: Probe;
  /** The start of the container, on the monotonic clock. The initial delay of every probe counts from it. */
  readonly beganMilliseconds: number;
  /** The state before the first result. */
  readonly isPassing: boolean;
  readonly onChange: (passes: boolean) => void;
  readonly signal: AbortSignal;
}

/**
 * A failure within this time after the container's start does not count, because no program listens so soon.
 * The kubelet does not probe that early. Probing at once lets fast programs get ready sooner.
 */
const earlyMilliseconds = 1_000;

/** Passing probes run together at this beat, because waking the thread costs more than one probe. */
const beatMilliseconds = 250;

/** A container with a port check is ready after this time in any case, because its port may be optional. */
const portCheckMilliseconds = 30_000;

export class Probes {
  readonly #options: ProbesOptions;
  readonly #byContainer = new Map<string, Followed>();

  constructor(options: ProbesOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => {
      for (const { ending } of this.#byContainer.values()) ending.abort();
    });
  }

  /**
   * Starts the probes of new containers, and stops the probes of containers that no longer run. In a deleted
   * pod, only the readiness probes continue, because Services may send requests until the pod has ended.
   * @param host returns the pod's current address. With `hostNetwork`, this is the node's address, which can
   * change.
   */
  follow(
    pod: Pod,
    containers: readonly ObservedContainer[],
    host: () => string,
  ): ReadonlyMap<string, ProbeResults> {
    const uid = pod.metadata?.uid ?? '';
    const declared = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
    const running = containers.filter(({ state }) => state === 'running');
    for (const { id, name, startedMs } of running) {
      const container = declared.find((one) => one.name === name);
      if (container !== undefined && hasProbe(container) && !this.#byContainer.has(id))
        this.#start(pod, id, container, host, startedMs);
    }
    for (const [id, { uid: of, ending, restartProbes }] of this.#byContainer) {
      if (of !== uid) continue;
      if (pod.metadata?.deletionTimestamp !== undefined) restartProbes.abort();
      if (running.some((one) => one.id === id)) continue;
      ending.abort();
      this.#byContainer.delete(id);
    }
    return new Map([...this.#byContainer].map(([id, { results }]) => [id, results]));
  }

  #start(pod: Pod, containerId: string, container: Container, host: () => string, startedMs: number): void {
    const { clock } = this.#options;
    const beganMilliseconds = clock.now() - Math.max(0, clock.wallNow() - startedMs);
    const probed = (): Probed => ({ containerId, container, host: host() });
    const { startupProbe, livenessProbe, readinessProbe } = container;
    // After a restart of this agent, a container keeps its state from the API until a probe changes it.
    const before = reportedStatus(pod, container.name);
    const isKnown = before?.containerID === `containerd://${containerId}`;
    const hasPortCheck = containerRulesOf(pod, container.name)?.hasPortCheck;
    const followed: Followed = {
      uid: pod.metadata?.uid ?? '',
      results: {
        started: startupProbe === undefined || (isKnown && before.started === true),
        alive: true,
        ready: readinessProbe === undefined || (isKnown && before.ready),
        ...(hasPortCheck && { isListening: isKnown && hasCondition(pod, portsCondition) }),
      },
      ending: new AbortController(),
      restartProbes: new AbortController(),
    };
    const { ending, restartProbes } = followed;
    ending.signal.addEventListener('abort', () => restartProbes.abort());
    this.#byContainer.set(containerId, followed);
    const change = (results: Partial<ProbeResults>): void => {
      followed.results = { ...followed.results, ...results };
      this.#options.onChange(pod.metadata?.uid ?? '');
    };
    const run = (
      kind: Kind,
      probe: Probe | undefined,
      isPassing: boolean,
      onChange: (passes: boolean) => void,
    ) => {
      const { signal } = kind === 'Readiness' ? ending : restartProbes;
      if (probe !== undefined)
        void this.#repeat({ pod, probed, kind, probe, beganMilliseconds, isPassing, onChange, signal });
    };
    const runOthers = (): void => {
      run('Liveness', livenessProbe, true, (alive) => change({ alive }));
      if (!hasPortCheck)
        run('Readiness', readinessProbe, followed.results.ready, (ready) => change({ ready }));
      else if (!followed.results.isListening && readinessProbe !== undefined)
        void this.#checkPorts(readinessProbe, probed, beganMilliseconds, ending.signal, (results) => {
          if (results.isListening || !followed.results.ready) change(results);
        });
    };
    if (followed.results.started) runOthers();
    // The startup probe ends with its first success. If it fails too often, the container is not alive.
    else
      run('Startup', startupProbe, true, (alive) => {
        change(alive ? { started: true } : { alive });
        if (alive) runOthers();
      });
  }

  /** The check ends with its first success, so it never makes a ready container unready. */
  async #checkPorts(
    probe: Probe,
    probed: () => Probed,
    beganMilliseconds: number,
    signal: AbortSignal,
    report: (results: Partial<ProbeResults>) => void,
  ): Promise<void> {
    const { engine, clock } = this.#options;
    for (let tries = 0; !signal.aborted; tries += 1) {
      const isListening = (await askProbe(engine, probe, probed())).kind === 'passed';
      if (signal.aborted) return;
      if (isListening) return report({ ready: true, isListening });
      if (clock.now() - beganMilliseconds >= portCheckMilliseconds) report({ ready: true });
      await pause(clock, backoff(tries, { first: 500, max: (probe.periodSeconds ?? 10) * 1000 }), signal);
    }
  }

  async #repeat({
    pod,
    probed,
    kind,
    probe,
    beganMilliseconds,
    isPassing,
    onChange,
    signal,
  }: ProbeRun): Promise<void> {
    const { engine, clock, tell, onResult, freezer } = this.#options;
    let count: ProbeCount = { isPassing, contrary: 0 };
    let atMilliseconds = beganMilliseconds + (probe.initialDelaySeconds ?? 0) * 1000;
    let hasAsked = false;
    for (;;) {
      atMilliseconds = Math.max(atMilliseconds, clock.now());
      const isSteady = kind !== 'Startup' && count.isPassing && count.contrary === 0 && hasAsked;
      const due = isSteady ? Math.ceil(atMilliseconds / beatMilliseconds) * beatMilliseconds : atMilliseconds;
      await pause(clock, Math.max(0, due - clock.now()), signal);
      hasAsked = true;
      if (signal.aborted) return;
      const asked = probed();
      const askedMilliseconds = clock.now();
      const wasFrozen = () => freezer?.wasFrozenSince(pod.metadata?.uid ?? '', askedMilliseconds);
      const result: ProbeResult = wasFrozen() ? { kind: 'skipped' } : await askProbe(engine, probe, asked);
      if (signal.aborted) return;
      const isEarly = result.kind === 'failed' && atMilliseconds < beganMilliseconds + earlyMilliseconds;
      atMilliseconds +=
        isEarly && kind === 'Readiness' ? earlyMilliseconds : (probe.periodSeconds ?? 10) * 1000;
      if (isEarly || result.kind === 'skipped' || wasFrozen()) continue;
      const seconds = (clock.now() - askedMilliseconds) / 1000;
      onResult?.({ pod, container: asked.container.name, kind, result: result.kind, seconds });
      if ('why' in result)
        tell(pod, {
          type: 'Warning',
          reason: result.kind === 'warning' ? 'ProbeWarning' : 'Unhealthy',
          message: `${kind} probe ${result.kind}: ${result.why}`,
          container: asked.container.name,
        });
      if (result.kind === 'errored') continue;
      const before = count;
      const hasPassed = result.kind !== 'failed';
      count = countResult(count, hasPassed, probe);
      if (kind === 'Startup' && hasPassed) return onChange(true);
      if (count.isPassing !== before.isPassing) onChange(count.isPassing);
      // The container is now being ended. A late success must not change that.
      if (kind !== 'Readiness' && !count.isPassing) return;
    }
  }
}

function hasProbe({ startupProbe, livenessProbe, readinessProbe }: Container): boolean {
  return (startupProbe ?? livenessProbe ?? readinessProbe) !== undefined;
}
