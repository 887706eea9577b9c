/** Decides from which devices of one resource a container may choose. (pkg/kubelet/cm/devicemanager) Pure. */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf, roleOf } from '../plan/observed.ts';
import type { Assignment } from './checkpoint.ts';
import type { PluginMessage } from './plugin-api.ts';

export interface DeviceRequest {
  readonly pod: Pod;
  readonly container: string;
  readonly size: number;
}

/**
 * A container keeps its healthy devices. Next it gets those of its pod's init containers, because the
 * scheduler counts them only once.
 * @param assignments the assignments of this resource to pods that have not ended
 */
export function planDevices(
  { pod, container, size }: DeviceRequest,
  devices: ReadonlyMap<string, boolean>,
  assignments: readonly Pick<Assignment, 'uid' | 'container' | 'ids'>[],
): PluginMessage<'Choice'> {
  const ofPod = assignments.filter(({ uid }) => uid === pod.metadata?.uid);
  const reusable = [
    ...ofPod.filter((one) => one.container === container),
    ...ofPod.filter((one) => runApart(pod, [one.container, container])),
  ];
  const busy = new Set(assignments.filter((one) => !reusable.includes(one)).flatMap(({ ids }) => ids));
  const isFree = (id: string): boolean => devices.get(id) === true && !busy.has(id);
  const mustInclude = [...new Set(reusable.flatMap(({ ids }) => ids))].filter(isFree).slice(0, size);
  return { available: [...devices.keys()].filter(isFree), mustInclude, size };
}

/** Returns the devices of a choice. Preferred devices that are not available are left out. */
export function pickDevices(
  { available, mustInclude, size }: PluginMessage<'Choice'>,
  preferred: readonly string[],
): readonly string[] {
  return [
    ...new Set([...mustInclude, ...preferred.filter((id) => available.includes(id)), ...available]),
  ].slice(0, size);
}

/** Whether the earlier of two containers ends before the later one starts. */
function runApart(pod: Pod, names: readonly string[]): boolean {
  const earlier = allContainersOf(pod).find(({ name }) => names.includes(name));
  return earlier !== undefined && roleOf(pod, earlier.name) === 'init';
}
