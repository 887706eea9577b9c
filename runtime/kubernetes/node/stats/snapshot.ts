/** Measures the processor time and memory of the node, its services, its pods and their containers. */
import { type Clock, pause } from '../../../base/clock.ts';
import { nextTurn } from '../../../base/host/time.ts';
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { cgroupOf } from '../container/pod-groups.ts';
import { allContainersOf, type ObservedContainer } from '../plan/observed.ts';
import type { Cgroups, GroupUse } from './cgroups.ts';
import { type CpuRate, CpuRates, minWindowMilliseconds } from './cpu-rates.ts';
import type { PodRecords } from './pod-records.ts';

export interface MeasuredGroup extends GroupUse {
  readonly group: string;
}

export interface MeasuredContainer extends MeasuredGroup, ObservedContainer {
  readonly resources: Container['resources'];
}

export interface MeasuredPod extends MeasuredGroup {
  readonly pod: Pod;
  readonly sandboxId: string;
  readonly containers: readonly MeasuredContainer[];
}

export interface Snapshot {
  /** Milliseconds since 1970. */
  readonly timeMilliseconds: number;
  /** Null on a machine without cgroups. */
  readonly node: MeasuredGroup | null;
  readonly system: readonly (MeasuredGroup & { readonly name: string })[];
  readonly pods: readonly MeasuredPod[];
  /** By group. */
  readonly rates: ReadonlyMap<string, CpuRate>;
}

/** By their names in a kubelet's summary. Only machines with systemd have the groups of services. */
const systemGroups = {
  kubelet: '/system.slice/trivet.service',
  runtime: '/system.slice/containerd.service',
  pods: '/kubepods',
};
const never = new AbortController().signal;

export function openSnapshots(cgroups: Cgroups, running: PodRecords['running'], clock: Clock) {
  const history = new CpuRates();
  // All counters are read without a pause, so that one time is true for all of them.
  const take = (): Snapshot => {
    const measured = measureAll(cgroups, running());
    const counters = new Map(groupsOf(measured).map(({ group, cpuNanoseconds }) => [group, cpuNanoseconds]));
    return { ...measured, timeMilliseconds: clock.wallNow(), rates: history.update(counters, clock.now()) };
  };
  /** Takes a second snapshot after a moment, if some groups had no recent reading. */
  const takeWithRates = async (): Promise<Snapshot> => {
    const first = take();
    if (groupsOf(first).every(({ group }) => first.rates.has(group))) return first;
    // Timers count from the start of the current turn, which was before the first snapshot.
    await nextTurn();
    await pause(clock, minWindowMilliseconds * 1.1, never);
    return take();
  };
  return { take, takeWithRates };
}

type Measured = Pick<Snapshot, 'node' | 'system' | 'pods'>;

function measureAll(cgroups: Cgroups, records: ReturnType<PodRecords['running']>): Measured {
  /** Returns nothing for a group that has just been removed. */
  const measure = <Facts>(group: string, facts: Facts): readonly (MeasuredGroup & Facts)[] => {
    const use = cgroups.use(group);
    return use === null ? [] : [{ ...facts, ...use, group }];
  };
  return {
    node: measure('/', {})[0] ?? null,
    system: Object.entries(systemGroups).flatMap(([name, group]) => measure(group, { name })),
    pods: records.flatMap(({ pod, sandboxes, containers: all }) => {
      const group = cgroupOf(pod.spec ?? { containers: [] }, pod.metadata?.uid ?? '');
      const sandboxId = sandboxes.find(({ isReady }) => isReady)?.id ?? '';
      const containers = allContainersOf(pod).flatMap(({ name, resources }) => {
        const run = all.find((one) => one.name === name && one.state === 'running');
        return run === undefined ? [] : measure(`${group}/${run.id}`, { ...run, resources });
      });
      return measure(group, { pod, sandboxId, containers });
    }),
  };
}

function groupsOf({ node, system, pods }: Measured): readonly MeasuredGroup[] {
  return [...(node ? [node] : []), ...system, ...pods, ...pods.flatMap(({ containers }) => containers)];
}
