/** Groups the workloads and pods that a user may list into applications. Pure. */

import type { ObjectMetadata, Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { CronJob, Job } from '../../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isStopped } from '../../../kubernetes/api/service-commands.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { hasEnded, idOf, isReady, ownerOf } from '../../problems/application-problems.ts';
import { type Circumstances, observeWorkloads } from '../../problems/observed-workloads.ts';
import { rolloutOfDeployment } from '../../problems/rollout-state.ts';
import type { Rights } from '../../site-copy/rights.ts';
import type { State } from '../../site-copy/state.ts';
import type { ApplicationName, ApplicationView } from '../views.ts';

type Health = Pick<ApplicationView, 'state' | 'summary'>;

export interface Application extends ApplicationName, Health {
  readonly labels: Readonly<Record<string, string>>;
  readonly pods: readonly Typed<Pod>[];
}

const finished: State = { tone: 'neutral', text: 'Finished' };
const failed: State = { tone: 'warning', text: 'Failed' };
const stuck: State = { tone: 'warning', text: 'Rollout stuck' };
const running: State = { tone: 'good', text: 'Running' };
const stopped: State = { tone: 'neutral', text: 'Stopped' };

/** Returns the workloads that the user may list. */
export function readWorkloads(rights: Rights, circumstances: Circumstances) {
  const all = {
    deployments: rights.list(resources.deployments),
    statefulSets: rights.list(resources.statefulSets),
    daemonSets: rights.list(resources.daemonSets),
    cronJobs: rights.list(resources.cronJobs),
    jobs: rights.list(resources.jobs),
    pods: rights.list(resources.pods),
  };
  return observeWorkloads(all, circumstances);
}

export function listApplications(workloads: ReturnType<typeof readWorkloads>): readonly Application[] {
  const { deployments, statefulSets, daemonSets, cronJobs, jobs, pods: allPods } = workloads;
  const scheduled = jobs.filter(({ metadata }) => ownerOf({ metadata }).kind === 'CronJob');
  const cronJobOf = new Map(
    scheduled.map(({ metadata }) => [idOf(nameOf('Job', metadata)), ownerOf({ metadata })]),
  );
  const topOwner = (pod: Pod) => cronJobOf.get(idOf(ownerOf(pod))) ?? ownerOf(pod);
  const podsOf = Map.groupBy(allPods, (pod) => idOf(topOwner(pod)));
  const all = new Map<string, Application>();
  const add = (kind: string, metadata: ObjectMetadata, health: Health): void => {
    const name = nameOf(kind, metadata);
    all.set(idOf(name), {
      ...name,
      ...health,
      ...(isStopped({ metadata }) && health.state.tone === 'critical' && { state: stopped }),
      labels: metadata.labels ?? {},
      pods: podsOf.get(idOf(name)) ?? [],
    });
  };
  // Pods come first: they stand for an owner that the user may not list, or that is of another kind.
  for (const pods of podsOf.values()) {
    const [first] = pods as [Typed<Pod>];
    const { kind, name } = topOwner(first);
    add(kind, { ...first.metadata, name }, healthOfPods(pods));
  }
  for (const set of deployments) {
    const health = counted(set.spec?.replicas ?? 1, set.status?.readyReplicas);
    const isStuck = health.state === running && rolloutOfDeployment(set) === 'failed';
    add('Deployment', set.metadata, isStuck ? { ...health, state: stuck } : health);
  }
  for (const { metadata, spec, status } of statefulSets)
    add('StatefulSet', metadata, counted(spec?.replicas ?? 1, status?.readyReplicas));
  for (const { metadata, status } of daemonSets)
    add('DaemonSet', metadata, counted(status?.desiredNumberScheduled, status?.numberReady));
  for (const job of jobs)
    if (!cronJobOf.has(idOf(nameOf('Job', job.metadata)))) add('Job', job.metadata, healthOfJob(job));
  for (const cronJob of cronJobs) add('CronJob', cronJob.metadata, healthOfCronJob(cronJob));
  return [...all.values()];
}

export function describeApplication({ labels: _, pods, ...rest }: Application): ApplicationView {
  const nodes = new Set(pods.filter((pod) => !hasEnded(pod)).flatMap(({ spec }) => spec?.nodeName || []));
  return { ...rest, nodes: [...nodes].sort(), restarts: pods.reduce((sum, pod) => sum + restartsOf(pod), 0) };
}

export function restartsOf({ status }: Pod): number {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return all.reduce((sum, { restartCount = 0 }) => sum + restartCount, 0);
}

function nameOf(kind: string, { namespace = '', name = '' }: ObjectMetadata): ApplicationName {
  return { kind, namespace, name };
}

function counted(wanted = 0, ready = 0): Health {
  if (wanted === 0) return { state: stopped, summary: 'no pods wanted' };
  const summary = `${ready} of ${wanted} ready`;
  if (ready >= wanted) return { state: running, summary };
  return {
    state: ready === 0 ? { tone: 'critical', text: 'Down' } : { tone: 'warning', text: 'Degraded' },
    summary,
  };
}

function healthOfPods(pods: readonly Pod[]): Health {
  const active = pods.filter((pod) => !hasEnded(pod) && !pod.metadata?.deletionTimestamp);
  if (active.length > 0) return counted(active.length, active.filter(isReady).length);
  return {
    state: pods.some(({ status }) => status?.phase === 'Failed') ? failed : finished,
    summary: 'ended',
  };
}

function healthOfJob({ spec, status }: Job): Health {
  const has = (type: string) => status?.conditions?.some((one) => one.type === type && one.status === 'True');
  const summary = `${status?.succeeded ?? 0} of ${spec?.completions ?? 1} done`;
  if (has('Failed') || has('Complete')) return { state: has('Failed') ? failed : finished, summary };
  return { state: status?.ready ? running : { tone: 'neutral', text: 'Waiting' }, summary };
}

function healthOfCronJob({ spec, status = {} }: CronJob): Health {
  const summary = spec?.schedule ?? '';
  if (spec?.suspend) return { state: { tone: 'neutral', text: 'Suspended' }, summary };
  if (status.active?.length) return { state: running, summary };
  const hasFailed = (status.lastScheduleTime ?? '') > (status.lastSuccessfulTime ?? '');
  return { state: hasFailed ? failed : { tone: 'good', text: 'Scheduled' }, summary };
}
