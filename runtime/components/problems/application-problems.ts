/** Finds the applications that do not run, and says why. Pure. */

import type { ProblemCode } from '../../base/problems/catalogue.ts';
import { bySeverity, type Problem, problemOf } from '../../base/problems/problem.ts';
import type {
  DaemonSet,
  Deployment,
  StatefulSet,
} from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { CronJob, Job } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isStopped } from '../../kubernetes/api/service-commands.ts';
import { partOfLabel } from '../manifest-labels.ts';
import { type Cause, cannotStart, explainLoss, explainPods } from './explain-pod.ts';
import { explainMissingPods } from './missing-pods.ts';
import {
  type RolloutState,
  rolloutOfDaemonSet,
  rolloutOfDeployment,
  rolloutOfStatefulSet,
} from './rollout-state.ts';

export interface Workloads {
  readonly deployments: readonly Deployment[];
  readonly statefulSets: readonly StatefulSet[];
  readonly daemonSets: readonly DaemonSet[];
  readonly cronJobs: readonly CronJob[];
  /** Without them, a CronJob has no problem while its next run is active. */
  readonly jobs?: readonly Job[];
  readonly pods: readonly Pod[];
  /** The names of the machines that are offline (`observed-workloads.ts`). */
  readonly offline?: readonly string[];
}

type Described = Pick<Pod, 'metadata'>;

interface Application {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

interface Counted extends Application {
  readonly wanted: number;
  readonly ready: number;
  readonly rollout?: RolloutState;
  readonly workload?: Described & { readonly kind: string };
}

/** The pods of other kinds, such as those of operators, are counted here. */
const kindsWithStatus = new Set(['Deployment', 'StatefulSet', 'DaemonSet', 'Job']);
/** The delay for a pod that has clearly failed. It may only have started before a service that it needs. */
const failedSeconds = 30;
const ownCodes: readonly ProblemCode[] = [
  'ApplicationDown',
  'ApplicationDegraded',
  'ApplicationStopped',
  'RolloutStuck',
  'JobFailed',
  'CronJobFailed',
  'AddonPodFailing',
];

/** Whether the problem comes from `applicationProblems`. */
export function isOfWorkload({ code }: Problem): boolean {
  return ownCodes.includes(code);
}

export function applicationProblems(all: Workloads): readonly Problem[] {
  const active = all.pods.filter((pod) => isWatched(pod) && !hasEnded(pod));
  const podsOf = Map.groupBy(active, (pod) => idOf(ownerOf(pod)));
  const jobsOf = Map.groupBy(all.jobs ?? [], (job) => idOf(ownerOf(job)));
  const scaled = (kind: string, set: Deployment | StatefulSet, rollout: RolloutState) => ({
    ...counted(kind, set, set.spec?.replicas ?? 1, set.status?.readyReplicas),
    rollout,
    workload: { ...set, kind },
  });
  const unready = (one: Application) => podsOf.get(idOf(one))?.filter((pod) => !isReady(pod)) ?? [];
  const causeOf = (one: Application) => explainPods(unready(one));
  // The pod of a lost machine stays after its deletion, and can keep a StatefulSet from getting a new one.
  const deletedOf = Map.groupBy(
    all.pods.filter(({ metadata }) => metadata?.deletionTimestamp),
    (pod) => idOf(ownerOf(pod)),
  );
  const lossOf = (one: Application) =>
    explainLoss(podsOf.has(idOf(one)) ? unready(one) : (deletedOf.get(idOf(one)) ?? []), all.offline ?? []);
  const applications: readonly Counted[] = [
    ...all.deployments.filter(isWatched).map((set) => scaled('Deployment', set, rolloutOfDeployment(set))),
    ...all.statefulSets.filter(isWatched).map((set) => scaled('StatefulSet', set, rolloutOfStatefulSet(set))),
    ...all.daemonSets.filter(isWatched).map((set) => ({
      ...counted('DaemonSet', set, set.status?.desiredNumberScheduled, set.status?.numberReady),
      rollout: rolloutOfDaemonSet(set),
      workload: { ...set, kind: 'DaemonSet' },
    })),
    ...[...podsOf.values()]
      .map((pods) => ({ ...ownerOf(pods[0] ?? {}), wanted: pods.length, ready: pods.filter(isReady).length }))
      .filter(({ kind }) => !kindsWithStatus.has(kind)),
  ];
  const { stopped = [], others = [] } = Object.groupBy(applications, ({ workload = {}, ready }) =>
    isStopped(workload) && ready === 0 ? 'stopped' : 'others',
  );
  return [
    ...[...stopped, ...all.cronJobs.filter(isStopped).map((one) => counted('CronJob', one))].map((one) =>
      problemOf('ApplicationStopped', idOf(one), {
        namespace: one.namespace,
        title: `${idOf(one)} is stopped.`,
        advice: `It stays so until you run "trivet start ${one.namespace}/${one.name}".`,
      }),
    ),
    ...others
      .filter(({ ready, wanted, rollout = 'done' }) => ready < wanted || rollout !== 'done')
      .map((one) =>
        shortage(one, lossOf(one) ?? causeOf(one), explainMissingPods(one.workload, all.jobs ?? [])),
      ),
    ...(all.jobs ?? [])
      .filter((job) => isWatched(job) && job.metadata?.labels?.[partOfLabel] !== undefined)
      .flatMap((job) => failedJob(job, causeOf(counted('Job', job)))),
    ...all.pods.flatMap(failingAddon),
    ...all.cronJobs.filter(isWatched).flatMap((one) => {
      const cronJob = counted('CronJob', one);
      const runs = jobsOf.get(idOf(cronJob)) ?? [];
      return blockedRun(
        cronJob,
        runs.flatMap((job) => podsOf.get(idOf(counted('Job', job))) ?? []),
      );
    }),
    ...all.cronJobs
      .filter(isWatched)
      .flatMap((one) => failedRun(one, jobsOf.get(idOf(counted('CronJob', one))) ?? [])),
  ].sort(bySeverity);
}

/** The pods of addons count only if they fail, because addons report their other problems themselves. */
export function isWatched({ metadata }: Described): boolean {
  const isOfAddon = metadata?.labels?.['trivet/addon'] !== undefined;
  return !isOfAddon && !metadata?.deletionTimestamp;
}

export function hasEnded({ status }: Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

export function isReady({ status }: Pod): boolean {
  return status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;
}

function counted(kind: string, { metadata }: Described, wanted = 0, ready = 0): Counted {
  return { kind, namespace: metadata?.namespace ?? '', name: metadata?.name ?? '', wanted, ready };
}

export function ownerOf({ metadata = {} }: Described): Application {
  const { namespace = '', labels, ownerReferences } = metadata;
  const { kind = 'Pod', name = metadata.name ?? '' } =
    ownerReferences?.find(({ controller }) => controller) ?? {};
  const suffix = `-${labels?.['pod-template-hash']}`;
  return kind === 'ReplicaSet' && name.endsWith(suffix)
    ? { kind: 'Deployment', namespace, name: name.slice(0, -suffix.length) }
    : { kind, namespace, name };
}

export function idOf({ kind, namespace, name }: Application): string {
  return `${kind} ${namespace}/${name}`;
}

function shortage(application: Counted, cause: Cause | undefined, wait: string | undefined): Problem {
  const { kind, namespace, name, ready, wanted, rollout } = application;
  const id = idOf(application);
  const missing = {
    advice: wait ?? 'Its pods are missing.',
    words: `describe ${kind.toLowerCase()} ${name}`,
    hasFailed: false,
  };
  const fields = fieldsOf(namespace, cause ?? missing);
  const lost = cause?.lostMachines ?? [];
  const why =
    lost.length === 0 ? '' : `, because ${lost.join(' and ')} ${lost.length > 1 ? 'are' : 'is'} offline`;
  if (ready === 0 && wanted > 0)
    return problemOf('ApplicationDown', id, { ...fields, title: `${id} is down${why}.` });
  if (ready < wanted)
    return problemOf('ApplicationDegraded', id, {
      ...fields,
      title: `${id} has only ${ready} of ${wanted} pods ready${why}.`,
    });
  return problemOf('RolloutStuck', id, {
    ...fields,
    ...(cause === undefined && { advice: 'Its new pods are missing.' }),
    ...(rollout === 'failed' && { delaySeconds: 0 }),
    title: `${id} has not finished its rollout, and still runs old pods.`,
  });
}

function fieldsOf(namespace: string, { advice, words, hasFailed, isOfUplink, lostMachines }: Cause) {
  return {
    namespace,
    advice,
    command: `kubectl -n ${namespace} ${words}`,
    ...(hasFailed && { delaySeconds: failedSeconds }),
    ...(isOfUplink && { isOfUplink }),
    ...(lostMachines && { lostMachines }),
  };
}

function failedJob(job: Job, cause: Cause | undefined): readonly Problem[] {
  const { namespace = '', name } = job.metadata ?? {};
  const id = idOf(counted('Job', job));
  const failure = job.status?.conditions?.find((one) => one.type === 'Failed' && one.status === 'True');
  if (failure === undefined)
    return cause?.hasFailed
      ? [problemOf('JobFailed', id, { ...fieldsOf(namespace, cause), title: `${id} cannot finish.` })]
      : [];
  return [
    problemOf('JobFailed', id, {
      namespace,
      title: `${id} has failed.`,
      advice: `Its reason is ${failure.reason ?? 'unknown'}. Read its log, and release a correction.`,
      command: `kubectl -n ${namespace} logs job/${name}`,
    }),
  ];
}

/** Such a run never fails, and with `Forbid` it blocks all later ones. */
function blockedRun(cronJob: Application, pods: readonly Pod[]): readonly Problem[] {
  const cause = explainPods(pods.filter(cannotStart));
  if (cause === undefined) return [];
  const fields = { ...fieldsOf(cronJob.namespace, cause), title: `A run of ${idOf(cronJob)} cannot start.` };
  // A lost uplink must not hold up releases that do not need it.
  return [problemOf(cause.isOfUplink ? 'CronJobFailed' : 'JobFailed', idOf(cronJob), fields)];
}

function failingAddon(pod: Pod): readonly Problem[] {
  const { namespace = '', labels, deletionTimestamp } = pod.metadata ?? {};
  const addon = labels?.['trivet/addon'];
  const cause = addon && !deletionTimestamp && !hasEnded(pod) ? explainPods([pod]) : undefined;
  if (!cause?.hasFailed) return [];
  const title = `A pod of the addon ${addon} fails.`;
  return [problemOf('AddonPodFailing', `Addon ${addon}`, { ...fieldsOf(namespace, cause), title })];
}

function failedRun({ metadata = {}, spec, status = {} }: CronJob, jobs: readonly Job[]): readonly Problem[] {
  const { namespace = '', name } = metadata;
  if (spec?.suspend || (status.lastScheduleTime ?? '') <= (status.lastSuccessfulTime ?? '')) return [];
  const hasFailed = ({ status: run }: Job): boolean =>
    (run?.startTime ?? '') > (status.lastSuccessfulTime ?? '') &&
    run?.conditions?.some((one) => one.type === 'Failed' && one.status === 'True') === true;
  if (status.active?.length && !jobs.some(hasFailed)) return [];
  return [
    problemOf('CronJobFailed', `CronJob ${namespace}/${name}`, {
      key: `CronJobFailed/${namespace}/${name}`,
      namespace,
      title: `The last run of CronJob ${namespace}/${name} has failed.`,
      advice: status.lastSuccessfulTime
        ? `It last succeeded at ${status.lastSuccessfulTime}.`
        : 'It has never succeeded.',
      command: `kubectl -n ${namespace} describe cronjob ${name}`,
    }),
  ];
}
