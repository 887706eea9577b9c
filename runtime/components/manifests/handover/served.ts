/** Judges whether a pod may have told a client that something is stored. In doubt, it has. Pure. */
import { containerRulesOf } from '../../../kubernetes/api/docker-rules.ts';
import type {
  ContainerStateTerminated,
  ContainerStatus,
  Pod,
} from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Contacts } from '../../contacts/calls.ts';
import { isReady } from '../../problems/application-problems.ts';
import { containersOf } from '../objects/workloads.ts';

/** A program that ends sooner has crashed at its start. */
const startSeconds = 30;

export function hasRun(pod: Pod): boolean {
  return containersOf(pod).some((one) => runsOf(one).length > 0);
}

/** Whether the pod's own status shows it. Without a probe, even a crashing program is ready briefly. */
export function hasShownService(pod: Pod, now: number): boolean {
  return hasProbe(pod) ? wasReady(pod) : hasLongRun(pod, now);
}

/**
 * @param contacts null if they are not known
 * @param isOpen whether clients can reach the pod while it is not ready
 */
export function mayHaveServed(pod: Pod, contacts: Contacts | null, isOpen: boolean, now: number): boolean {
  if (!serversOf(pod).some((one) => runsOf(one).length > 0)) return false;
  if (hasShownService(pod, now) || contacts?.wasCalled) return true;
  // The ingress cannot be told from a probe.
  if (isOpen && (contacts === null || hasLongRun(pod, now))) return true;
  // A worker fetches its work, and confirms it through its own connections.
  const mayHaveCalled = contacts === null || contacts.called.length > 0;
  return mayHaveCalled && (!hasProbe(pod) || hasLongRun(pod, now));
}

function hasProbe({ spec }: Pod): boolean {
  return spec?.containers.some((one) => one.readinessProbe || one.startupProbe) === true;
}

/** The condition keeps the time of its last change, so it also tells of a moment that nobody has seen. */
function wasReady(pod: Pod): boolean {
  const changed = pod.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? '';
  return isReady(pod) || Date.parse(changed) > Date.parse(pod.status?.startTime ?? '') + 1_000;
}

/** A Compose service becomes a sidecar if another one of its pod waits for it. */
function serversOf(pod: Pod): readonly ContainerStatus[] {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  return [...initContainerStatuses.filter(({ name }) => containerRulesOf(pod, name)), ...containerStatuses];
}

function hasLongRun(pod: Pod, now: number): boolean {
  return serversOf(pod)
    .flatMap(runsOf)
    .some(({ startedAt = '', finishedAt }) => {
      return (finishedAt ? Date.parse(finishedAt) : now) - Date.parse(startedAt) >= startSeconds * 1_000;
    });
}

function runsOf({ state, lastState }: ContainerStatus): Partial<ContainerStateTerminated>[] {
  return [state?.running, state?.terminated, lastState?.terminated].flatMap((one) => one ?? []);
}
