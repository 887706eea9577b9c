/** Says why a pod is not ready. Pure. */

import type { ContainerStatus, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stoppedReason } from '../../kubernetes/api/service-commands.ts';
import { isRegistryUnreachable } from '../../kubernetes/node/images/explain-pull.ts';

export interface Cause {
  readonly advice: string;
  /** The arguments of the kubectl command that shows more. */
  readonly words: string;
  /** False if the pod may only be starting. */
  readonly hasFailed: boolean;
  readonly isOfUplink?: boolean;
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

/** Whether a container lacks its image or its configuration, so that its program has not run. */
export function cannotStart({ status }: Pod): boolean {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ state }) => ![...startingReasons, 'CrashLoopBackOff'].includes(state?.waiting?.reason ?? ''),
  );
}

function causesOf({ metadata, status = {} }: Pod): readonly Cause[] {
  const starting = { words: `describe pod ${metadata?.name}`, hasFailed: false };
  const unscheduled = status.conditions?.find((one) => one.type === 'PodScheduled' && one.status === 'False');
  if (unscheduled)
    return [{ ...starting, advice: `No machine can take its pod: ${quote(unscheduled.message)}.` }];
  const causes = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
    .filter(({ ready }) => !ready)
    .map((container) => explainContainer(metadata?.name ?? '', container, status.phase));
  return [...causes, { ...starting, advice: 'Its pod is not ready.' }];
}

function explainContainer(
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
  // The node has not seen this end, so its exit code says nothing about the application.
  if (
    ended?.reason === 'ContainerStatusUnknown' ||
    (ended?.reason === 'Unknown' && ended.exitCode === lostExitCode)
  )
    return say('was interrupted, for example by a power cut', describe, phase === 'Failed');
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
