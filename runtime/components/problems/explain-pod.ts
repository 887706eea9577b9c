/** Says why a pod is not ready. Pure. */

import type {
  ContainerStateTerminated,
  ContainerStatus,
  Pod,
} from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stoppedReason } from '../../kubernetes/api/service-commands.ts';
import { isRegistryUnreachable } from '../../kubernetes/node/images/explain-pull.ts';

export interface Cause {
  readonly advice: string;
  /** The arguments of the kubectl command that shows more. */
  readonly words: string;
  /** False if the pod may only be starting. */
  readonly hasFailed: boolean;
  readonly isOfUplink?: boolean;
  /** The offline machines that are the cause. */
  readonly lostMachines?: readonly string[];
}

const maxCauseCharacters = 300;
/** containerd reports this code for a container that ran when its machine stopped. */
const lostExitCode = 255;
const startingReasons = ['ContainerCreating', 'PodInitializing', stoppedReason, ''];
const pullReasons = ['ErrImagePull', 'ImagePullBackOff'];

/**
 * Returns the cause that says most about the version: a crash comes before a lost uplink, and a start last.
 */
export function explainPods(pods: readonly Pod[]): Cause | undefined {
  const causes = pods.flatMap(causesOf);
  const failed = causes.filter(({ hasFailed }) => hasFailed);
  return failed.find(({ isOfUplink }) => !isOfUplink) ?? failed[0] ?? causes[0];
}

/** Returns a cause if the pods are on offline machines, or wait for one. */
export function explainLoss(pods: readonly Pod[], offline: readonly string[]): Cause | undefined {
  const lostMachines = offline.filter((name) => pods.some((pod) => needsMachine(pod, name)));
  if (lostMachines.length === 0) return undefined;
  const advice = pods.some((pod) => unscheduledOf(pod))
    ? 'No other machine can take its pod. Check the power and the network cable.'
    : 'Its pod was there. Check the power and the network cable.';
  return { advice, words: `describe pod ${pods[0]?.metadata?.name}`, hasFailed: false, lostMachines };
}

/** The scheduler does not name the machine of a volume. It says only that the others lack the volume. */
function needsMachine(pod: Pod, name: string): boolean {
  const { nodeName, nodeSelector } = pod.spec ?? {};
  if (nodeName) return nodeName === name;
  const unscheduled = unscheduledOf(pod);
  const chosen = nodeSelector?.['kubernetes.io/hostname'];
  if (unscheduled === undefined) return false;
  return chosen ? chosen === name : (unscheduled.message ?? '').includes("PersistentVolume's node affinity");
}

function unscheduledOf({ status }: Pod) {
  return status?.conditions?.find((one) => one.type === 'PodScheduled' && one.status === 'False');
}

/** The node has not seen such an end, so its exit code says nothing about the application. */
export function wasInterrupted({ reason, exitCode }: ContainerStateTerminated): boolean {
  return reason === 'ContainerStatusUnknown' || (reason === 'Unknown' && exitCode === lostExitCode);
}

/** Whether a container lacks its image or its configuration, so that its program has not run. */
export function cannotStart({ status }: Pod): boolean {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ state }) => ![...startingReasons, 'CrashLoopBackOff'].includes(state?.waiting?.reason ?? ''),
  );
}

function causesOf({ metadata, status = {} }: Pod): readonly Cause[] {
  const starting = { words: `describe pod ${metadata?.name}`, hasFailed: false };
  const unscheduled = unscheduledOf({ status });
  if (unscheduled)
    return [{ ...starting, advice: `No machine can take its pod: ${quote(unscheduled.message)}.` }];
  const causes = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
    .filter(({ ready }) => !ready)
    .map((container) => explainContainer(metadata?.name ?? '', container, status.phase));
  return [...causes, { ...starting, advice: 'Its pod is not ready.' }];
}

export function explainContainer(
  pod: string,
  { name, image = '', state = {}, lastState }: ContainerStatus,
  phase: string | undefined,
): Cause {
  const [describe, logs] = [`describe pod ${pod}`, `logs ${pod} -c ${name}`];
  const say = (text: string, words: string, hasFailed: boolean) => ({
    advice: `The container ${name} ${text}.`,
    words,
    hasFailed,
  });
  const { reason = '', message = '' } = state.waiting ?? {};
  const isLooping = reason === 'CrashLoopBackOff';
  const ended = isLooping ? lastState?.terminated : state.terminated;
  if (ended?.reason === 'OOMKilled') return say('runs out of memory: raise its limit', describe, true);
  if (ended && wasInterrupted(ended))
    return say('was interrupted, for example by a power cut', describe, phase === 'Failed');
  // Its program has never run, so it has no log. Other messages are left out, because they can be logs.
  if (ended?.reason === 'StartError') return say(`cannot start: ${quote(ended.message)}`, describe, true);
  if (ended)
    return say(
      `keeps ending with exit code ${ended.exitCode ?? 0}`,
      logs,
      isLooping || Boolean(ended.exitCode),
    );
  if (!state.waiting) return say('runs, but does not pass its probes', logs, false);
  return {
    ...say(`has not started: ${quote(message || reason)}`, describe, !startingReasons.includes(reason)),
    isOfUplink: pullReasons.includes(reason) && isRegistryUnreachable(image, message),
  };
}

function quote(text = ''): string {
  return text.slice(0, maxCauseCharacters).replace(/\.$/, '');
}
