/**
 * Remembers the last observation of each pod, and the results of its probes. So statistics need neither the
 * API nor the container engine to know what runs, and a pod's series end with the pod.
 */
import type { AskHelper } from '../../../base/helper.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Metric, openCounter, openHistogram } from '../../apiserver/metrics/metric-types.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { type ObservedPod, roleOf } from '../plan/observed.ts';
import type { PodDirectories } from '../pods/paths.ts';
import type { ProbeReport } from '../probes/run-probes.ts';
import type { ProvidedVolumes } from '../volumes/pod-volumes.ts';
import { shortSeconds } from './work-meters.ts';

/** The parts of a running node agent that statistics read. */
export interface StatsSources {
  readonly records: PodRecords;
  readonly workMetrics: readonly Metric[];
  readonly volumesOf: (pod: Pod) => ProvidedVolumes;
  readonly allocatable: () => Readonly<Record<string, string>>;
  readonly engine: Pick<CriClient, 'listContainerStats' | 'imageFsInfo'>;
  readonly directories: PodDirectories;
  readonly ask: AskHelper;
}

type PodRecord = Pick<ObservedPod, 'pod' | 'sandboxes' | 'containers'>;

const probeResults = { passed: 'successful', warning: 'successful', failed: 'failed', errored: 'unknown' };
const containerTypes = {
  main: 'container',
  init: 'init_container',
  sidecar: 'init_container',
  ephemeral: 'ephemeral_container',
};

export class PodRecords {
  readonly #pods = new Map<string, PodRecord>();
  readonly #probes = new Map<string, ReturnType<typeof openProbeFamilies>>();
  /** The monotonic time at which each pod that does not run yet was first seen. */
  readonly #starting = new Map<string, number>();
  readonly terminations = openCounter({
    name: 'kubelet_terminated_containers_total',
    help: 'Containers that have ended.',
    labels: ['container_type', 'exit_code', 'reason'],
  });
  readonly #now: () => number;
  readonly #onStarted: (seconds: number) => void;

  constructor(now: () => number, onStarted: (seconds: number) => void) {
    this.#now = now;
    this.#onStarted = onStarted;
  }

  put({ pod, sandboxes, containers }: PodRecord): void {
    const uid = pod.metadata?.uid ?? '';
    if (!this.#pods.has(uid) && sandboxes.length === 0) this.#starting.set(uid, this.#now());
    // Containers that had ended before the pod's first observation belong to an earlier run of the agent.
    const before = this.#pods.get(uid)?.containers ?? containers;
    for (const { id, name, state, exitCode, reason } of containers)
      if (state === 'exited' && !before.some((one) => one.id === id && one.state === state))
        this.terminations.of(containerTypes[roleOf(pod, name)], String(exitCode), reason).add();
    this.#pods.set(uid, { pod, sandboxes, containers });
    const since = this.#starting.get(uid);
    if (since === undefined) return;
    if (!containers.some(({ name, startedMs }) => startedMs > 0 && roleOf(pod, name) === 'main')) return;
    this.#starting.delete(uid);
    this.#onStarted((this.#now() - since) / 1000);
  }

  countProbe({ pod, container, kind, result, seconds }: ProbeReport): void {
    const { uid = '', namespace = '', name = '' } = pod.metadata ?? {};
    if (!this.#pods.has(uid)) return;
    const families = this.#probes.get(uid) ?? openProbeFamilies();
    this.#probes.set(uid, families);
    families.total.of(container, namespace, name, kind, uid, probeResults[result]).add();
    families.seconds.of(container, namespace, name, kind).observe(seconds);
  }

  forget(uid: string): void {
    for (const map of [this.#pods, this.#probes, this.#starting]) map.delete(uid);
  }

  all(): readonly PodRecord[] {
    return [...this.#pods.values()];
  }

  /**
   * After a forced deletion, two pods can have one name. Only the newer counts, because series must differ.
   */
  running(): readonly PodRecord[] {
    const ready = this.all().filter(({ sandboxes }) => sandboxes.some(({ isReady }) => isReady));
    const nameOf = ({ pod }: PodRecord): string => `${pod.metadata?.namespace}/${pod.metadata?.name}`;
    return [...new Map(ready.map((one) => [nameOf(one), one])).values()];
  }

  /** The items of a kubelet's `/runningpods`: what the engine runs, whatever the API says. */
  runningPods(): readonly Pod[] {
    return this.running().map(({ pod: { metadata: { name, namespace, uid } = {} }, containers }) => ({
      metadata: { name, namespace, uid },
      spec: {
        containers: containers
          .filter(({ state }) => state === 'running')
          .map(({ name, image }) => ({ name, image })),
      },
    }));
  }

  probeMetrics(): readonly Metric[] {
    const ofPods = this.running().flatMap(({ pod }) => this.#probes.get(pod.metadata?.uid ?? '') ?? []);
    return (['total', 'seconds'] as const).map((family) => ({
      ...openProbeFamilies()[family],
      read: async () => (await Promise.all(ofPods.map((one) => one[family].read()))).flat(),
    }));
  }
}

function openProbeFamilies() {
  const labels = ['container', 'namespace', 'pod', 'probe_type'];
  return {
    total: openCounter({
      name: 'prober_probe_total',
      help: 'Probes by result.',
      labels: [...labels, 'pod_uid', 'result'],
    }),
    seconds: openHistogram(
      { name: 'prober_probe_duration_seconds', help: 'Duration of probes.', labels },
      shortSeconds,
    ),
  };
}
