/**
 * The cgroup of a pod and its parent cgroups, with their limits. The outermost cgroup limits all pods
 * together, so that the resources that are reserved for the system stay free.
 * (pkg/kubelet/cm: ResourceConfigForPod, qos_container_manager) Pure.
 */
import type { Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { qosClassOf } from '../../apiserver/kinds/core/pods/qos-class.ts';
import { podUsage } from '../../apiserver/kinds/quota/pod-usage.ts';
import {
  bytesOf,
  exclusiveCpusOf,
  type Machine,
  milliOf,
  quotaOf,
  quotaPeriod,
  sharesOf,
} from './resources.ts';

export interface PodGroup {
  readonly path: string;
  /** Values for the files of the cgroup. */
  readonly settings: Readonly<Record<string, string>>;
}

/** Returns the path of a pod's cgroup. Guaranteed pods are directly in `/kubepods`, others in a subgroup. */
export function cgroupOf(spec: PodSpec, uid: string): string {
  const quality = qosClassOf(spec);
  return quality === 'Guaranteed' ? `/kubepods/pod${uid}` : `/kubepods/${quality.toLowerCase()}/pod${uid}`;
}

/**
 * Returns the cgroups for a new pod, the outer ones first.
 * @param others the other pods of this node
 */
export function groupsFor(
  { metadata, spec = { containers: [] } }: Pod,
  others: readonly Pod[],
  allocatable: Readonly<Record<string, string>>,
  machine: Pick<Machine, 'cpuLayout'> = {},
): readonly PodGroup[] {
  const burstable = [spec, ...others.map((one) => one.spec ?? { containers: [] })]
    .filter((one) => qosClassOf(one) === 'Burstable')
    .reduce((sum, one) => sum + milliOf(totalsOf(one)['requests.cpu']), 0);
  return [
    {
      path: '/kubepods',
      settings: {
        'cpu.weight': weightOfAllPods(milliOf(allocatable.cpu)),
        'memory.max': String(bytesOf(allocatable.memory)),
      },
    },
    { path: '/kubepods/besteffort', settings: { 'cpu.weight': weightOf(0) } },
    { path: '/kubepods/burstable', settings: { 'cpu.weight': weightOf(burstable) } },
    { path: cgroupOf(spec, metadata?.uid ?? ''), settings: settingsOf(spec, machine) },
  ];
}

/**
 * Returns the limits and the weight of a pod's cgroup. Without a limit of its own, a pod has one only if
 * each of its containers has one.
 */
function settingsOf(spec: PodSpec, machine: Pick<Machine, 'cpuLayout'>): Readonly<Record<string, string>> {
  const totals = totalsOf(spec);
  const hasQuota = areLimited(spec, 'cpu') && exclusiveCpusOf(spec, machine).size === 0;
  // A limit of 0 means no limit.
  const quota = hasQuota ? quotaOf(milliOf(totals['limits.cpu'])) : 0;
  return {
    'cpu.weight': weightOf(milliOf(totals['requests.cpu'])),
    'cpu.max': `${quota || 'max'} ${quotaPeriod}`,
    'memory.max': String(memoryLimitOf(spec) || 'max'),
  };
}

/** Returns the memory limit of a whole pod in bytes; 0 if it has none. */
export function memoryLimitOf(spec: PodSpec): number {
  return areLimited(spec, 'memory') ? bytesOf(totalsOf(spec)['limits.memory']) : 0;
}

function areLimited({ initContainers = [], containers, resources: own }: PodSpec, resource: string): boolean {
  if (milliOf(own?.limits?.[resource]) > 0) return true;
  return [...initContainers, ...containers].every(
    ({ resources }) => milliOf(resources?.limits?.[resource]) > 0,
  );
}

function totalsOf(spec: PodSpec): Readonly<Record<string, string>> {
  return podUsage({ spec }, 0);
}

/**
 * The system's services have the weight 100 together. A kubelet's formula would leave the pods of one core
 * only a quarter of it while both are busy. They get two thirds, or less if `node.reserved.cpu` is large.
 */
function weightOfAllPods(milliCpus: number): string {
  return String(Math.max(Number(weightOf(milliCpus)), Math.min(200, Math.floor(milliCpus / 4.5))));
}

/** Converts the CPU shares of cgroups v1 (2 to 262,144) to the weights of v2 (1 to 10,000), like crun. */
function weightOf(milliCpus: number): string {
  return String(Math.min(10_000, 1 + Math.floor(((sharesOf(milliCpus) - 2) * 9_999) / 262_142)));
}
