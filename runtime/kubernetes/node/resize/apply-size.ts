/** Changes the cgroups of a running pod to its allocated size. */
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import { cgroupOf, groupsFor, memoryLimitOf } from '../container/pod-groups.ts';
import { resourcesOf } from '../container/resources.ts';
import { allContainersOf, type ObservedPod } from '../plan/observed.ts';
import type { PodParts } from '../pod-parts.ts';
import { readGroupMemory } from '../pressure/kernel-files.ts';
import { withSize } from './pod-size.ts';

/** Never rejects: the pod's status shows a failure, and the plan tries again. */
export async function applySize(parts: PodParts, seen: ObservedPod): Promise<void> {
  const { pod, sizing } = seen;
  const error = await changeGroups(parts, seen).then(() => null, messageOf);
  parts.sizes.record(pod, error);
  if (error !== null) {
    if (error !== sizing?.due?.error)
      parts.tell(pod, { type: 'Warning', reason: 'ResizeError', message: error });
  } else if (!isDeepStrictEqual(sizing?.applied, sizing?.allocated)) {
    // Files of the downward API can show the limits.
    parts.sources.expire(pod.metadata?.uid ?? '');
    parts.tell(pod, { type: 'Normal', reason: 'ResizeCompleted', message: 'The pod has its new resources' });
  }
}

async function changeGroups(parts: PodParts, { pod, containers, sizing }: ObservedPod): Promise<void> {
  const { engine, ask } = parts;
  const { machine, allocatable } = parts.node();
  const before = sizing ? withSize(pod, sizing.applied) : pod;
  const [spec = { containers: [] }, oldSpec = spec] = [pod.spec, before.spec];
  const updates = allContainersOf(pod).flatMap((container, index) =>
    containers
      .filter(({ name, state }) => name === container.name && state === 'running')
      .map(({ id: containerId, name }) => ({
        containerId,
        name,
        linux: resourcesOf(spec, container, machine),
        oldBytes: resourcesOf(oldSpec, allContainersOf(before)[index]!, machine).memoryLimitInBytes,
      })),
  );
  for (const { containerId, name, linux, oldBytes } of updates) {
    if (linux.memoryLimitInBytes === oldBytes) continue;
    const { stats } = await engine.containerStats({ containerId });
    requireFit(
      `the container "${name}"`,
      Number(stats?.memory?.workingSetBytes?.value ?? 0),
      linux.memoryLimitInBytes,
    );
  }
  if (machine.hasUnifiedGroups) {
    const usedBytes = readGroupMemory(cgroupOf(spec, pod.metadata?.uid ?? ''))?.workingBytes ?? 0;
    if (memoryLimitOf(spec) !== memoryLimitOf(oldSpec)) requireFit('the pod', usedBytes, memoryLimitOf(spec));
    const others = parts.pods().filter(({ metadata }) => metadata?.uid !== pod.metadata?.uid);
    for (const group of groupsFor(pod, others, allocatable, machine))
      await ask({ operation: 'makeCgroup', ...group });
    await parts.ceilings?.limit(pod);
  }
  for (const { containerId, linux } of updates) await engine.updateContainerResources({ containerId, linux });
}

/** The kernel would enforce a lower limit by killing the container. */
function requireFit(subject: string, usedBytes: number, limitBytes: number): void {
  if (limitBytes > 0 && usedBytes >= limitBytes)
    throw new Error(
      `${subject} uses more memory than its new limit of ${limitBytes} bytes: raise the limit, or wait until it uses less`,
    );
}
