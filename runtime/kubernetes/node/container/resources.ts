/** The kernel's limits and priorities for a container. (pkg/kubelet/cm, pkg/kubelet/qos) Pure. */

import { nanosOf } from '../../api/quantities.ts';
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { qosClassOf } from '../../apiserver/kinds/core/pods/qos-class.ts';
import { wantedCpus } from '../cpus/plan-cpus.ts';
import type { CpuLayout } from '../cpus/reserved-cpus.ts';

/** The priority of `system-cluster-critical`. The priority of `system-node-critical` is higher. */
export const criticalPriority = 2_000_000_000;
/** The period of the CPU quota, in microseconds. */
export const quotaPeriod = 100_000;
/** The kernel refuses a smaller quota. */
const minQuota = 1_000;
const minShares = 2;
const maxShares = 262_144;

export interface Machine {
  readonly memoryBytes: number;
  /** Whether the machine uses only version 2 of cgroups. Build machines often use both versions. */
  readonly hasUnifiedGroups: boolean;
  /** The kernel's limit of processes and threads. Missing if cgroups cannot limit them. */
  readonly maxProcesses?: number | undefined;
  /** Null or missing if the image reserves no CPUs. */
  readonly cpuLayout?: CpuLayout | null;
}

/** Returns the number of CPUs that each container of the pod has alone on this machine, by its name. */
export function exclusiveCpusOf(spec: PodSpec | undefined, { cpuLayout }: Pick<Machine, 'cpuLayout'>) {
  return wantedCpus(cpuLayout?.cores.length ? spec : undefined);
}

/** A container without a limit of its own has that of the whole pod. */
export function withPodLimits(spec: PodSpec | undefined, container: Container): Container {
  if (!spec?.resources?.limits) return container;
  const own = Object.entries(container.resources?.limits ?? {}).filter(([, amount]) => nanosOf(amount) > 0n);
  return {
    ...container,
    resources: { ...container.resources, limits: { ...spec.resources.limits, ...Object.fromEntries(own) } },
  };
}

export function resourcesOf(spec: PodSpec, container: Container, machine: Machine) {
  const { memoryBytes, hasUnifiedGroups } = machine;
  const { limits = {}, requests = {} } = withPodLimits(spec, container).resources ?? {};
  return {
    cpuPeriod: quotaPeriod,
    /** 0 for no limit. A quota could pause a container although its own CPUs are idle. */
    cpuQuota: exclusiveCpusOf(spec, machine).has(container.name) ? 0 : quotaOf(milliOf(limits.cpu)),
    cpuShares: sharesOf(milliOf(requests.cpu ?? limits.cpu)),
    /** 0 for no limit. */
    memoryLimitInBytes: bytesOf(limits.memory),
    /** From -1000 to 1000. When memory is short, the kernel first kills processes with high values. */
    oomScoreAdj: oomScoreOf(spec, protectedBytes(spec, container), memoryBytes),
    // Kill all processes of a container that reaches its memory limit. If the kernel killed only one of them,
    // the container would often keep running in a broken state.
    unified: hasUnifiedGroups ? { 'memory.oom.group': '1' } : {},
  };
}

/** Returns the bytes of the resources `hugepages-SIZE`, by the size of a page in bytes. */
export function hugePagesOf(amounts: Readonly<Record<string, string>> = {}): ReadonlyMap<number, number> {
  const prefix = 'hugepages-';
  const pages = Object.entries(amounts).filter(([name]) => name.startsWith(prefix));
  return new Map(pages.map(([name, amount]) => [bytesOf(name.slice(prefix.length)), bytesOf(amount)]));
}

/**
 * Returns a limit for each size of huge pages that the node has. A container gets only what it has asked for.
 */
export function hugePageLimits({ resources }: Container, allocatable: Readonly<Record<string, string>>) {
  const own = hugePagesOf(resources?.limits);
  const offered = [...hugePagesOf(allocatable)].filter(([, bytes]) => bytes > 0);
  return offered.map(([pageBytes]) => {
    const power = Math.min(3, Math.floor(Math.log2(pageBytes) / 10));
    const pageSize = `${pageBytes / 1024 ** power}${['B', 'KB', 'MB', 'GB'][power]}`;
    return { pageSize, limit: own.get(pageBytes) ?? 0 };
  });
}

/** Returns the CPU time in microseconds that a container may use in each period. 0 for no limit. */
export function quotaOf(milliCpus: number): number {
  return milliCpus === 0 ? 0 : Math.max((milliCpus * quotaPeriod) / 1000, minQuota);
}

export function sharesOf(milliCpus: number): number {
  return Math.min(maxShares, Math.max(minShares, Math.floor((milliCpus * 1024) / 1000)));
}

/**
 * Returns `oomScoreAdj`. The value is chosen so that the OOM killer prefers containers that use more memory
 * than they requested.
 */
function oomScoreOf(spec: PodSpec, requestedBytes: number, memoryBytes: number): number {
  if ((spec.priority ?? 0) >= criticalPriority) return -997;
  const quality = qosClassOf(spec);
  if (quality === 'Guaranteed') return -997;
  if (quality === 'BestEffort') return 1000;
  const score = 1000 - Math.floor((1000 * requestedBytes) / memoryBytes);
  return Math.min(Math.max(score, 3), 999);
}

/**
 * Returns the memory request that counts for `oomScoreAdj`. A sidecar must not be killed before its users.
 */
function protectedBytes(
  { containers, initContainers = [], resources }: PodSpec,
  container: Container,
): number {
  const requestOf = ({ resources }: Container): number => bytesOf(resources?.requests?.memory);
  const isSidecar =
    container.restartPolicy === 'Always' && !containers.some(({ name }) => name === container.name);
  const least = isSidecar ? Math.min(...containers.map(requestOf)) : 0;
  // The containers share the part of the pod's request that none of them has requested.
  const all = [...containers, ...initContainers];
  const rest = all.reduce((left, one) => left - requestOf(one), bytesOf(resources?.requests?.memory));
  return Math.max(requestOf(container), least) + (rest > 0 ? Math.floor(rest / all.length) : 0);
}

export function milliOf(quantity: string | undefined): number {
  return Number((nanosOf(quantity) + 999_999n) / 1_000_000n);
}

export function bytesOf(quantity: string | undefined): number {
  return Number(nanosOf(quantity) / 1_000_000_000n);
}
