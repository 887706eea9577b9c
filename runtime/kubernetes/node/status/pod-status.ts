/** Creates the status of a pod for the API. (pkg/kubelet: generateAPIPodStatus) Pure. */
import type { Container, ContainerStatus, PodStatus } from '../../api/schemas/generated/types/api-core-v1.ts';
import { newestSandbox, type ObservedPod, reportedStatus } from '../plan/observed.ts';
import { isFinal, reportedPhase } from '../plan/phase.ts';
import { containerStatus } from './container-status.ts';
import { podConditions } from './pod-conditions.ts';

export interface StatusContext {
  /** The machine's addresses, the preferred one first. */
  readonly hostAddresses: readonly string[];
  /** The current time, in the format of `metav1.Time`. */
  readonly now: string;
}

export function podStatus(seen: ObservedPod, { hostAddresses, now }: StatusContext): PodStatus {
  const { pod, end, sizing } = seen;
  const spec = pod.spec ?? { containers: [] };
  const before = pod.status ?? {};
  const phase = reportedPhase(seen);
  const describe = (list: readonly Container[] = []) =>
    list.map((container) => statusOfRemoved(seen, container.name) ?? containerStatus(seen, container));
  const containerStatuses = describe(spec.containers).toSorted(byName);
  const initContainerStatuses = describe(spec.initContainers);
  const ephemeralContainerStatuses = describe(spec.ephemeralContainers).toSorted(byName);
  const sandbox = newestSandbox(seen);
  const found = spec.hostNetwork ? hostAddresses : (sandbox?.addresses ?? []);
  // Like upstream, keep the addresses of a pod that has ended.
  const addresses = found.length > 0 ? found : (before.podIPs ?? []).map(({ ip }) => ip);
  return {
    ...before,
    phase,
    conditions: podConditions(seen, phase, [...initContainerStatuses, ...containerStatuses], now),
    ...(end === null || phase !== 'Failed' || isFinal(before.phase)
      ? {}
      : { reason: end.reason, message: end.message }),
    ...(sizing?.generation && { observedGeneration: sizing.generation }),
    ...(sizing?.applied.pod && {
      allocatedResources: sizing.allocated.pod?.requests,
      resources: sizing.applied.pod,
    }),
    hostIP: hostAddresses[0],
    hostIPs: hostAddresses.slice(0, 2).map((ip) => ({ ip })),
    podIP: addresses[0],
    podIPs: addresses.length === 0 ? undefined : addresses.map((ip) => ({ ip })),
    startTime: before.startTime ?? now,
    containerStatuses,
    initContainerStatuses: initContainerStatuses.length > 0 ? initContainerStatuses : undefined,
    ephemeralContainerStatuses:
      ephemeralContainerStatuses.length > 0 ? ephemeralContainerStatuses : undefined,
  };
}

/** Returns the last status of a container that was removed, for example after an eviction. */
function statusOfRemoved({ pod, containers }: ObservedPod, name: string) {
  if (!isFinal(pod.status?.phase) || containers.some((one) => one.name === name)) return undefined;
  return reportedStatus(pod, name);
}

function byName(a: ContainerStatus, b: ContainerStatus): number {
  return a.name < b.name ? -1 : 1;
}
