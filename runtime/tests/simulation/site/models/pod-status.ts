/** The status that a node reports for a pod, with the times by which a trial judges whether it has served. */
import { timeOf } from '../../../../base/clock.ts';
import type { Pod } from '../../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { dateNow } from '../host/time.ts';
import type { ContainerState } from './application.ts';
import type { Run } from './site.ts';

export type PodState = ContainerState | 'waiting' | 'stopped';

export function isReportedReady({ status }: Pod): boolean {
  return status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
}

export function statusOf(pod: Pod, state: PodState, { address, startedAt }: Run): object {
  const now = timeOf(dateNow());
  const ready = state === 'ready';
  const before = pod.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime;
  const lastTransitionTime = (ready === isReportedReady(pod) && before) || now;
  const running = { state: { running: { startedAt } } };
  const ended = (exitCode: number) => ({ terminated: { exitCode, startedAt, finishedAt: now } });
  const container = {
    waiting: { state: { waiting: { reason: 'ContainerCreating' } }, lastState: startedAt ? ended(255) : {} },
    starting: { started: false, ...running },
    ready: { started: true, ...running },
    unready: { started: true, ...running },
    crashing: { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: ended(3) },
    succeeded: { state: ended(0) },
    failed: { state: ended(1) },
    stopped: { state: ended(143) },
  }[state];
  return {
    message: state,
    phase: { succeeded: 'Succeeded', failed: 'Failed' }[state as string] ?? 'Running',
    startTime: pod.status?.startTime ?? now,
    podIP: address,
    podIPs: [{ ip: address }],
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime }],
    containerStatuses: [
      { name: 'main', image: imageOf(pod), imageID: '', restartCount: 0, ready, ...container },
    ],
  };
}

export function imageOf({ spec }: Pod): string {
  return spec?.containers?.[0]?.image ?? '';
}
