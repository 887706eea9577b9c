/** Keeps the memory limits of the pods' cgroups at their ceilings (`plan-ceilings.ts`). Needs cgroups v2. */

import { repeat } from '../../../base/repeat.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podUsage } from '../../apiserver/kinds/quota/pod-usage.ts';
import { cgroupOf, memoryLimitOf } from '../container/pod-groups.ts';
import { bytesOf, criticalPriority } from '../container/resources.ts';
import type { NodeContext } from '../context.ts';
import { type ReadText, readGroupMemory } from './kernel-files.ts';
import { readHeadroom } from './machine-state.ts';
import { largestOf, type PodMemory, planCeiling, plentifulMemoryBytes } from './plan-ceilings.ts';

export interface CeilingsOptions extends Pick<NodeContext, 'pods' | 'ask' | 'clock' | 'log' | 'signal'> {
  readonly read?: ReadText;
}

interface MeasuredPod extends PodMemory {
  readonly pod: Pod;
  readonly path: string;
  readonly limitBytes: number;
}

const everyMilliseconds = 2_000;
/** Pods are measured at least this often, because one may have grown while another has shrunk. */
const measureMilliseconds = 30_000;

export class MemoryCeilings {
  readonly #options: CeilingsOptions;
  #largestBytes = 0;

  constructor(options: CeilingsOptions) {
    this.#options = options;
  }

  /**
   * Call this before the first container of a pod starts.
   * @throws HelperError
   */
  async limit(pod: Pod): Promise<void> {
    for (const measured of this.#measure(pod)) await this.#apply(measured, readHeadroom(this.#options.read));
  }

  /**
   * Resolves when the signal is aborted.
   * @param onShort called when the headroom is used up
   */
  async run(onShort: () => void): Promise<void> {
    const { read, clock } = this.#options;
    let last = { freeBytes: Number.POSITIVE_INFINITY, atMilliseconds: 0 };
    const failure = 'the memory of pods could not be limited';
    await repeat({ ...this.#options, everyMilliseconds, waitsFirst: true, failure }, async () => {
      const freeBytes = Math.min(readHeadroom(read), plentifulMemoryBytes);
      const isDue = clock.now() - last.atMilliseconds >= measureMilliseconds;
      if (!isDue && Math.abs(freeBytes - last.freeBytes) < toleranceAt(freeBytes)) return;
      if (freeBytes < 0) onShort();
      await this.#limitAll(freeBytes);
      last = { freeBytes, atMilliseconds: clock.now() };
    });
  }

  async #limitAll(freeBytes: number): Promise<void> {
    const pods = this.#options.pods().flatMap((pod) => this.#measure(pod));
    this.#largestBytes = largestOf(pods);
    for (const pod of pods) await this.#apply(pod, freeBytes);
  }

  #measure(pod: Pod): readonly MeasuredPod[] {
    const { metadata, spec = { containers: [] } } = pod;
    const path = cgroupOf(spec, metadata?.uid ?? '');
    const memory = readGroupMemory(path, this.#options.read);
    if (memory === null) return [];
    const requestedBytes = bytesOf(podUsage({ spec }, 0)['requests.memory']);
    const ownLimitBytes = memoryLimitOf(spec) || Number.POSITIVE_INFINITY;
    return [{ ...memory, pod, path, requestedBytes, ownLimitBytes }];
  }

  async #apply(measured: MeasuredPod, freeBytes: number): Promise<void> {
    const { ask, read } = this.#options;
    const { pod, path, limitBytes, ownLimitBytes } = measured;
    const isExempt = (pod.spec?.priority ?? 0) >= criticalPriority;
    const bytes = isExempt
      ? ownLimitBytes
      : planCeiling(measured, { freeBytes, largestBytes: this.#largestBytes });
    // The kernel rounds a limit down to whole pages.
    const tolerance = bytes === ownLimitBytes ? 64 * 1024 : toleranceAt(freeBytes);
    if (bytes === limitBytes || Math.abs(bytes - limitBytes) < tolerance) return;
    // The pod may be gone by now, and the helper would create its cgroup again.
    if (readGroupMemory(path, read) === null) return;
    const settings = { 'memory.max': Number.isFinite(bytes) ? String(bytes) : 'max' };
    await ask({ operation: 'makeCgroup', path, settings });
  }
}

/** Returns the change of the headroom or of a ceiling, in bytes, that is too small to matter. */
function toleranceAt(freeBytes: number): number {
  return (freeBytes < 0 ? 2 : 8) * 1024 ** 2;
}
