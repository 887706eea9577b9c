/** Finds the pods of a service, and puts the state of its container into words. */
import { setTimeout as pause } from 'node:timers/promises';
import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import { containersOf } from '../../components/manifests/objects/workloads.ts';
import { ownerOf } from '../../components/problems/application-problems.ts';
import { explainPods } from '../../components/problems/explain-pod.ts';
import type { ContainerStatus, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isStopped, oneOffContainerOf } from '../../kubernetes/api/service-commands.ts';
import { pathOf, resources } from '../../kubernetes/client/object-ref.ts';
import { listOf, type Service } from './find-services.ts';

const pollMilliseconds = 500;

export async function listPods(api: ApiAccess, services: readonly Service[]): Promise<readonly Pod[]> {
  const namespaces = new Set(services.map(({ namespace }) => namespace));
  return await listOf(api, resources.pods, namespaces.size === 1 ? [...namespaces][0] : '');
}

/** The oldest comes first. The Jobs of a CronJob have its name and their minute. */
export function podsOf({ workload, namespace }: Service, all: readonly Pod[]): readonly Pod[] {
  const isOwn = (pod: Pod): boolean => {
    const owner = ownerOf(pod);
    const isRun = workload.kind === 'CronJob' && owner.kind === 'Job';
    const [kind, name] = isRun ? ['CronJob', owner.name.replace(/-\d+$/, '')] : [owner.kind, owner.name];
    return owner.namespace === namespace && kind === workload.kind && name === workload.metadata.name;
  };
  const orderOf = ({ metadata }: Pod) => `${metadata?.creationTimestamp} ${metadata?.name}`;
  return all.filter(isOwn).toSorted((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
}

export function oneOffPodsOf({ name, namespace }: Service, all: readonly Pod[]): readonly Pod[] {
  return all.filter(
    (pod) =>
      oneOffContainerOf(pod) !== undefined &&
      pod.metadata?.namespace === namespace &&
      ownerOf(pod).name.startsWith(oneOffPrefix(name)),
  );
}

/** Leaves room for the random endings of the Job and its pod. */
export function oneOffPrefix(name: string): string {
  return `${name.slice(0, 46)}-run-`;
}

export function statusIn(pod: Pod, container: string): ContainerStatus | undefined {
  return containersOf(pod).find(({ name }) => name === container);
}

export function podPath({ metadata: { namespace = '', name = '' } = {} }: Pod, subresource = ''): string {
  return pathOf(resources.pods, { namespace, name, subresource });
}

export function describeState(pod: Pod, container: string): string {
  const { state = {}, lastState, ready } = statusIn(pod, container) ?? {};
  const isAsked = isStopped(pod);
  if (state.running) {
    if (isAsked || pod.metadata?.deletionTimestamp) return 'stopping';
    const isReady = pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
    return ready && isReady ? 'running' : 'running, not ready';
  }
  if (isAsked) return 'stopped';
  if (state.terminated?.exitCode === 0) return 'finished';
  if (state.terminated) return `failed with exit code ${state.terminated.exitCode}`;
  if (state.waiting?.reason === 'CrashLoopBackOff')
    return `restarting after exit code ${lastState?.terminated?.exitCode}`;
  return explainPods([pod])?.hasFailed ? 'cannot start' : 'starting';
}

/**
 * Asks until `look` finds no obstacle, and resolves with null. Resolves with the last obstacle if the time is
 * over. An obstacle that lasts is printed.
 */
export async function awaitNo(seconds: number, look: () => Promise<string | null>): Promise<string | null> {
  const began = performance.now();
  const told = new Set<string>();
  for (;;) {
    const obstacle = await look();
    const waited = (performance.now() - began) / 1000;
    if (obstacle === null || waited > seconds) return obstacle;
    if (waited > 15 && !told.has(obstacle)) process.stderr.write(`trivet: ${obstacle}\n`);
    if (waited > 15) told.add(obstacle);
    await pause(pollMilliseconds);
  }
}
