/** Creates the conditions in the status of a pod. (pkg/kubelet/status) Pure. */

import { containerRulesOf, portsCondition } from '../../api/docker-rules.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type { ContainerStatus, Pod, PodCondition } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf, isSidecar, lastRun, newestSandbox, type ObservedPod } from '../plan/observed.ts';
import { isFinal, isInitDone, isInitialized, isOver, type Phase } from '../plan/phase.ts';
import { planRestartAll } from '../plan/plan-restart-all.ts';

type Verdict = Omit<PodCondition, 'type'>;

const holds: Verdict = { status: 'True' };
/** The reasons of ends that are not the pod's fault. A Job's `podFailurePolicy` can ignore these ends. */
const disruptions = ['Evicted', 'Terminated'];

/** Keeps the conditions that other clients have written. */
export function podConditions(
  seen: ObservedPod,
  phase: Phase,
  statuses: readonly ContainerStatus[],
  now: string,
): readonly PodCondition[] {
  const { pod, end } = seen;
  const before = pod.status?.conditions ?? [];
  const ready = containersReady(pod, phase, statuses);
  const own: readonly PodCondition[] = [
    { type: 'PodReadyToStartContainers', status: newestSandbox(seen)?.isReady ? 'True' : 'False' },
    { type: 'Initialized', ...initialized(seen, phase) },
    { type: 'Ready', ...(ready.status === 'True' ? gatesReady(pod) : ready) },
    { type: 'ContainersReady', ...ready },
    { type: 'PodScheduled', ...holds },
    ...(end !== null && disruptions.includes(end.reason)
      ? [{ type: 'DisruptionTarget', ...holds, reason: 'TerminationByKubelet', message: end.message }]
      : []),
    ...resizeConditions(seen),
    ...restartConditions(seen),
    ...portConditions(seen),
  ];
  const others = before.filter(
    ({ type }) =>
      !own.some((one) => one.type === type) && !(seen.sizing && /^PodResize(Pending|InProgress)$/.test(type)),
  );
  const observed = seen.sizing?.generation ? { observedGeneration: seen.sizing.generation } : {};
  return [...others, ...own.map((one) => sinceWhen({ ...one, ...observed }, before, now))];
}

function resizeConditions(seen: ObservedPod): readonly PodCondition[] {
  const { postponed, due } = seen.sizing ?? {};
  if (!(postponed || due) || isOver(seen)) return [];
  const failure = due?.error ? { reason: 'Error', message: due.error } : {};
  return [
    ...(postponed ? [{ type: 'PodResizePending', ...holds, ...postponed }] : []),
    ...(due ? [{ type: 'PodResizeInProgress', ...holds, ...failure }] : []),
  ];
}

function restartConditions(seen: ObservedPod): readonly PodCondition[] {
  const rules = allContainersOf(seen.pod).flatMap(({ restartPolicyRules = [] }) => restartPolicyRules);
  if (!rules.some(({ action }) => action === 'RestartAllContainers')) return [];
  const isRestarting = !isOver(seen) && planRestartAll(seen, newestSandbox(seen)?.id ?? '') !== null;
  const verdict = isRestarting ? { ...holds, reason: 'RestartAllContainersStarted' } : { status: 'False' };
  return [{ type: 'AllContainersRestarting', ...verdict }];
}

function portConditions({ pod, containers, probes }: ObservedPod): readonly PodCondition[] {
  const checked = allContainersOf(pod).filter(({ name }) => containerRulesOf(pod, name)?.hasPortCheck);
  if (checked.length === 0) return [];
  const areOpen = checked.every(({ name }) => probes.get(lastRun(containers, name)?.id ?? '')?.isListening);
  return [{ type: portsCondition, status: areOpen ? 'True' : 'False' }];
}

function containersReady({ spec }: Pod, phase: Phase, statuses: readonly ContainerStatus[]): Verdict {
  if (isFinal(phase))
    return { status: 'False', reason: phase === 'Succeeded' ? 'PodCompleted' : 'PodFailed' };
  const unready = [...(spec?.initContainers ?? []).filter(isSidecar), ...(spec?.containers ?? [])]
    .map(({ name }) => name)
    .filter((name) => !statuses.some((one) => one.name === name && one.ready));
  if (unready.length === 0) return holds;
  const message = `containers with unready status: [${unready.join(' ')}]`;
  return { status: 'False', reason: 'ContainersNotReady', message };
}

function initialized(seen: ObservedPod, phase: Phase): Verdict {
  if (phase === 'Succeeded') return { ...holds, reason: 'PodCompleted' };
  const { spec } = seen.pod;
  // The containers of a failed pod may have been removed already.
  if (isInitialized(seen) || (phase === 'Failed' && hasCondition(seen.pod, 'Initialized'))) return holds;
  const names = (spec?.initContainers ?? []).filter((one) => !isInitDone(seen, one)).map(({ name }) => name);
  const message = `containers with incomplete status: [${names.join(' ')}]`;
  return { status: 'False', reason: 'ContainersNotInitialized', message };
}

function gatesReady({ spec, status }: Pod): Verdict {
  const closed = (spec?.readinessGates ?? []).flatMap(({ conditionType }) => {
    const found = status?.conditions?.find(({ type }) => type === conditionType)?.status ?? 'missing';
    return found === 'True'
      ? []
      : [`the status of pod readiness gate "${conditionType}" is not "True", but ${found}`];
  });
  if (closed.length === 0) return holds;
  return { status: 'False', reason: 'ReadinessGatesNotReady', message: closed.join(', ') };
}

/** Sets the time of a condition. The time changes only if the condition's status changes. */
function sinceWhen(next: PodCondition, before: readonly PodCondition[], now: string): PodCondition {
  const old = before.find(({ type }) => type === next.type);
  const lastTransitionTime = old?.status === next.status ? (old.lastTransitionTime ?? now) : now;
  return { ...next, lastProbeTime: undefined, lastTransitionTime };
}
