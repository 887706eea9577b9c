/**
 * Allocates the new sizes of running pods. After a restart, the agent continues from the pod's status, and
 * repeats the last step. So it needs no file. (pkg/kubelet/allocation)
 */
import { isDeepStrictEqual } from 'node:util';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { amountsOf, podRequests } from '../../scheduler/cluster/amounts.ts';
import { isFinal } from '../plan/phase.ts';
import { type PodSize, type Postponed, reportedSize, type Sizing, wantedSize, withSize } from './pod-size.ts';

interface Options {
  /** All pods that are assigned to this node. */
  readonly pods: () => readonly Pod[];
  readonly allocatable: () => Readonly<Record<string, string>>;
  readonly exclusiveCpusOf?: (pod: Pod) => ReadonlyMap<string, number>;
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

interface State {
  allocated: PodSize;
  applied: PodSize;
  due: { readonly error: string; readonly atMilliseconds: number } | null;
  /** The last pod whose size was found to equal `allocated`. */
  equal?: Pod;
  /** When the pod's new size was first postponed. */
  waitsSinceMilliseconds?: number | undefined;
}

const retryMilliseconds = 5_000;
const atOnce = { error: '', atMilliseconds: 0 };

export class PodSizes {
  readonly #options: Options;
  readonly #states = new Map<string, State>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** Returns the pod with the size that it holds on this node. */
  sized(pod: Pod): Pod {
    const state = this.#states.get(pod.metadata?.uid ?? '');
    const size = state?.allocated ?? reportedSize(pod);
    return size === null || state?.equal === pod ? pod : withSize(pod, size);
  }

  /** Allocates the pod's size if it fits. */
  observe(pod: Pod): Sizing {
    const [state, wanted] = [this.#stateOf(pod), wantedSize(pod)];
    const isSame = isDeepStrictEqual(wanted, state.allocated);
    const postponed = isSame
      ? null
      : (this.#findShortage(pod, state.allocated) ?? this.#yieldToOthers(pod, state));
    state.waitsSinceMilliseconds =
      postponed === null ? undefined : (state.waitsSinceMilliseconds ?? this.#options.now());
    if (postponed === null)
      Object.assign(state, { equal: pod }, isSame ? {} : { allocated: wanted, due: atOnce });
    const { allocated, applied, due } = state;
    return {
      generation: Number(pod.metadata?.generation) || undefined,
      allocated,
      applied,
      postponed,
      due: due && { error: due.error, inMilliseconds: Math.max(0, due.atMilliseconds - this.#options.now()) },
    };
  }

  /** @param error null if the allocated size is applied now */
  record(pod: Pod, error: string | null): void {
    const state = this.#stateOf(pod);
    state.due = error === null ? null : { error, atMilliseconds: this.#options.now() + retryMilliseconds };
    if (error === null) state.applied = state.allocated;
  }

  forget(uid: string): void {
    this.#states.delete(uid);
  }

  #stateOf(pod: Pod): State {
    const { uid = '', generation = 0 } = pod.metadata ?? {};
    const known = this.#states.get(uid);
    if (known !== undefined) return known;
    const size = reportedSize(pod) ?? wantedSize(pod);
    const isUnsure = generation > (pod.status?.observedGeneration ?? 1);
    const state = { allocated: size, applied: size, due: isUnsure ? atOnce : null };
    this.#states.set(uid, state);
    return state;
  }

  /** Leaves the room to waiting pods that fit too: by priority, quality of service, and time of waiting. */
  #yieldToOthers(pod: Pod, { allocated }: State): Postponed | null {
    const waitsSince = ({ metadata }: Pod) =>
      this.#states.get(metadata?.uid ?? '')?.waitsSinceMilliseconds ?? Number.MAX_VALUE;
    const compare = (one: Pod, other: Pod): number =>
      (other.spec?.priority ?? 0) - (one.spec?.priority ?? 0) ||
      Number(other.status?.qosClass === 'Guaranteed') - Number(one.status?.qosClass === 'Guaranteed') ||
      waitsSince(one) - waitsSince(other);
    const waiting = this.#options
      .pods()
      .filter(
        (one) =>
          waitsSince(one) < Number.MAX_VALUE && !one.metadata?.deletionTimestamp && compare(one, pod) < 0,
      );
    const served = new Set<string | undefined>();
    for (const one of waiting.sort(compare))
      if (this.#findShortage(one, this.#stateOf(one).allocated, served) === null)
        served.add(one.metadata?.uid);
    return served.size === 0 ? null : this.#findShortage(pod, allocated, served);
  }

  /** @param served the UIDs of the pods that count with their new size */
  #findShortage(pod: Pod, allocated: PodSize, served?: ReadonlySet<string | undefined>): Postponed | null {
    const { pods, allocatable, exclusiveCpusOf } = this.#options;
    if (!isDeepStrictEqual(exclusiveCpusOf?.(pod), exclusiveCpusOf?.(withSize(pod, allocated))))
      return {
        reason: 'Infeasible',
        message: 'Exclusive CPUs cannot change in a running pod: replace the pod.',
      };
    const others = pods().filter(
      ({ metadata, status }) => metadata?.uid !== pod.metadata?.uid && !isFinal(status?.phase),
    );
    const shortages = ['cpu', 'memory'].flatMap((name): Postponed[] => {
      const of = ({ spec = { containers: [] } }: Pod): number => podRequests(spec, new Map()).get(name) ?? 0;
      const [requested, capacity] = [of(pod), amountsOf(allocatable()).get(name) ?? 0];
      const used = others.reduce(
        (sum, one) => sum + of(served?.has(one.metadata?.uid) ? one : this.sized(one)),
        0,
      );
      // A pod may always shrink, even on a node that is overbooked.
      if (requested <= of(withSize(pod, allocated)) || used + requested <= capacity) return [];
      const unit = name === 'cpu' ? 'm' : '';
      const message = `The node has too little ${name}: the pod requests ${requested}${unit}, and other pods hold ${used}${unit} of ${capacity}${unit}.`;
      return [{ reason: requested > capacity ? 'Infeasible' : 'Deferred', message }];
    });
    return shortages.find(({ reason }) => reason === 'Infeasible') ?? shortages[0] ?? null;
  }
}
