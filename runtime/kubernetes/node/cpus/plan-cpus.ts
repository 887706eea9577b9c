/** Decides which containers get CPUs alone, and which CPUs. (pkg/kubelet/cm/cpumanager) Pure. */
import { nanosOf } from '../../api/quantities.ts';
import type { PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { qosClassOf } from '../../apiserver/kinds/core/pods/qos-class.ts';
import type { CpuLayout } from './reserved-cpus.ts';

const oneCpu = 1_000_000_000n;

/**
 * Returns the number of exclusive CPUs by the container's name. An init container that ends gets none,
 * because they would stay unused for the rest of the pod's life.
 */
export function wantedCpus(spec: PodSpec | undefined): ReadonlyMap<string, number> {
  const hasPodLevel = Object.keys({ ...spec?.resources?.limits, ...spec?.resources?.requests }).length > 0;
  if (spec === undefined || hasPodLevel || qosClassOf(spec) !== 'Guaranteed') return new Map();
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return new Map(
    [...spec.containers, ...sidecars].flatMap(({ name, resources }) => {
      const nanos = nanosOf(resources?.limits?.cpu);
      return nanos > 0n && nanos % oneCpu === 0n ? [[name, Number(nanos / oneCpu)]] : [];
    }),
  );
}

/**
 * Returns the CPUs by the container's name; null if too few are free. The cores with the most free CPUs come
 * first, so that two containers share a core only if they must.
 */
export function pickCpus(
  wanted: ReadonlyMap<string, number>,
  { cores }: CpuLayout,
  taken: readonly number[],
): Record<string, readonly number[]> | null {
  const busy = new Set(taken);
  const picked: Record<string, readonly number[]> = {};
  for (const [name, count] of wanted) {
    const free = cores.map((core) => core.filter((cpu) => !busy.has(cpu)));
    const cpus = free
      .sort((a, b) => b.length - a.length)
      .flat()
      .slice(0, count);
    if (cpus.length < count) return null;
    for (const cpu of cpus) busy.add(cpu);
    picked[name] = cpus.sort((a, b) => a - b);
  }
  return picked;
}
