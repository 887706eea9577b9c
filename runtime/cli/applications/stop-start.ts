/** `trivet stop`, `start` and `restart`. The pods stay, so that containers keep their files. */

import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import { containersOf } from '../../components/manifests/objects/workloads.ts';
import { hasEnded, isReady } from '../../components/problems/application-problems.ts';
import { explainPods } from '../../components/problems/explain-pod.ts';
import { dockerRulesOf } from '../../kubernetes/api/docker-rules.ts';
import type { ContainerStatus, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import {
  isAskedToRestart,
  isStopped,
  restartAnnotation,
  stoppedLabel,
} from '../../kubernetes/api/service-commands.ts';
import { replicasOf } from '../../kubernetes/controllers/writers/claim-use.ts';
import { CommandError } from '../words/command-error.ts';
import { findServices, type Service, servicesOf } from './find-services.ts';
import { awaitNo, listPods, podPath, podsOf } from './service-pods.ts';
import { send } from './site-api.ts';

export type Action = 'stop' | 'start' | 'restart';

const results = { stop: 'is stopped', start: 'is started', restart: 'has restarted' };

export async function changeServices(
  api: ApiAccess,
  action: Action,
  names: readonly string[],
  seconds: number,
) {
  const found = await findServices(api, names);
  for (const service of found) checkAction(action, service);
  const all = [...new Map(found.map((one) => [one.path, one])).values()];
  // A program may still need its database while it ends. A started one waits for its database by itself.
  const steps = action === 'start' ? [all] : orderByNeeds(all);
  if (action === 'stop') steps.reverse();
  for (const [index, step] of steps.entries()) {
    const obstacle = await change(api, action, step, seconds);
    const left = steps.slice(index + 1).flatMap((some) => some.map(({ title }) => title));
    if (obstacle !== null)
      throw new CommandError(
        `${obstacle} The ${action} stays in force, and "trivet ps" shows how it goes on.${left.length > 0 ? ` Nothing was done to ${left.join(', ')}.` : ''}`,
      );
    for (const { title } of step.flatMap(({ workload }) => servicesOf(workload)))
      process.stdout.write(`${title} ${results[action]}.\n`);
  }
}

/** Each service comes in a later group than those that it needs. Their needs are a part of its own. */
export function orderByNeeds(services: readonly Service[]): Service[][] {
  const countNeeds = ({ template, namespace }: Service): number => {
    const { dependsOn = [] } = dockerRulesOf(template) ?? {};
    return services.filter(
      (one) => one.namespace === namespace && dependsOn.includes(one.workload.metadata.name ?? ''),
    ).length;
  };
  return Object.values(Object.groupBy(services, countNeeds)).filter((some) => some !== undefined);
}

/** Resolves with null, or with what is still missing after this time. */
async function change(api: ApiAccess, action: Action, services: readonly Service[], seconds: number) {
  const labels = { [stoppedLabel]: action === 'stop' ? 'true' : null };
  const mark = (pod: Pod) => {
    const annotations = { [restartAnnotation]: containersOf(pod).map(engineIdOf).filter(Boolean).join(',') };
    return send(api, 'PATCH', podPath(pod), { metadata: { labels, annotations } });
  };
  const before = await listPods(api, services);
  const markWorkloads = async (): Promise<void> => {
    for (const { path } of services) await send(api, 'PATCH', path, { metadata: { labels } });
  };
  // After an interruption, the workload must have its label, because the status shows only that one.
  if (action === 'stop') await markWorkloads();
  for (const pod of services.flatMap((service) => controlledPods(service, before)))
    if (action !== 'start' || isStopped(pod) || hasFinished(pod)) await mark(pod);
  if (action !== 'stop') await markWorkloads();

  return await awaitNo(seconds, async () => {
    const all = await listPods(api, services);
    if (action !== 'stop') return services.map((one) => explainStart(one, all)).find(Boolean) ?? null;
    // A controller may have made a pod just before the label arrived.
    const missed = services
      .flatMap((service) => controlledPods(service, all))
      .filter((pod) => !isStopped(pod));
    for (const pod of missed) await mark(pod);
    return missed.length > 0
      ? 'A new container has appeared.'
      : (services.map((one) => explainStop(one, all)).find(Boolean) ?? null);
  });
}

function checkAction(action: Action, { title, workload }: Service): void {
  const isOnce = workload.kind === 'Job';
  if (isOnce || (workload.kind === 'CronJob' && action === 'restart'))
    throw new CommandError(
      `${title} runs ${isOnce ? 'once for each version' : 'by its schedule'}. To run it now: trivet run ${title}`,
    );
  if (action !== 'stop' && !isStopped(workload) && replicasOf(workload) === 0)
    throw new CommandError(`${title} has no replicas. Give it some in its Compose file or manifest.`);
}

/** A scheduled run that has begun may finish, because it may not be safe to end halfway. */
function controlledPods(service: Service, all: readonly Pod[]): readonly Pod[] {
  return service.workload.kind === 'CronJob' ? [] : podsOf(service, all).filter((pod) => !hasEnded(pod));
}

function engineIdOf({ containerID }: ContainerStatus): string {
  return containerID?.split('://')[1] ?? '';
}

function hasFinished({ status }: Pod): boolean {
  return status?.containerStatuses?.every(({ state }) => state?.terminated?.exitCode === 0) === true;
}

function explainStop(service: Service, all: readonly Pod[]): string | null {
  const pod = podsOf(service, all).find((one) => containersOf(one).some(({ state }) => state?.running));
  return pod
    ? `${service.title} still runs on ${pod.spec?.nodeName}, or that machine does not answer.`
    : null;
}

function explainStart(service: Service, all: readonly Pod[]): string | null {
  const { title, workload } = service;
  if (workload.kind === 'CronJob' || replicasOf(workload) === 0) return null;
  const pods = controlledPods(service, all).filter(({ metadata }) => !metadata?.deletionTimestamp);
  const isOld = (pod: Pod): boolean =>
    containersOf(pod).some((one) => one.ready && isAskedToRestart(pod, engineIdOf(one)));
  const waiting = pods.filter((pod) => !isReady(pod) || isOld(pod));
  if (waiting.length === 0)
    return pods.length < replicasOf(workload) ? `${title} has no container yet.` : null;
  return `${title} is not ready yet. ${explainPods(waiting)?.advice}`;
}
