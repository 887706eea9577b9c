/** Finds the applications that do not run, and says why. Pure. */

import { bySeverity, type Problem, problemOf } from '../../base/problems/problem.ts';
import type {
  DaemonSet,
  Deployment,
  StatefulSet,
} from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { CronJob, Job } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

export interface Workloads {
  readonly deployments: readonly Deployment[];
  readonly statefulSets: readonly StatefulSet[];
  readonly daemonSets: readonly DaemonSet[];
  readonly cronJobs: readonly CronJob[];
  /** Without them, a CronJob has no problem while its next run is active. */
  readonly jobs?: readonly Job[];
  readonly pods: readonly Pod[];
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
}

/** The pods of other kinds, such as those of operators, are counted here. */
const kindsWithStatus = new Set(['Deployment', 'StatefulSet', 'DaemonSet', 'Job']);
const maxCauseCharacters = 300;

export function applicationProblems(all: Workloads): readonly Problem[] {
  const active = all.pods.filter((pod) => isWatched(pod) && !hasEnded(pod));
  const podsOf = Map.groupBy(active, (pod) => idOf(ownerOf(pod)));
  const jobsOf = Map.groupBy(all.jobs ?? [], (job) => idOf(ownerOf(job)));
  const scaled = (kind: string) => (set: Deployment | StatefulSet) =>
    counted(kind, set, set.spec?.replicas ?? 1, set.status?.readyReplicas);
  const applications = [
    ...all.deployments.filter(isWatched).map(scaled('Deployment')),
    ...all.statefulSets.filter(isWatched).map(scaled('StatefulSet')),
    ...all.daemonSets
      .filter(isWatched)
      .map((set) => counted('DaemonSet', set, set.status?.desiredNumberScheduled, set.status?.numberReady)),
    ...[...podsOf.values()]
      .map((pods) => ({ ...ownerOf(pods[0] ?? {}), wanted: pods.length, ready: pods.filter(isReady).length }))
      .filter(({ kind }) => !kindsWithStatus.has(kind)),
  ];
  return [
    ...applications
      .filter(({ ready, wanted }) => ready < wanted)
      .map((one) =>
        shortage(
          one,
          podsOf.get(idOf(one))?.find((pod) => !isReady(pod)),
        ),
      ),
    ...all.cronJobs
      .filter(isWatched)
      .flatMap((one) => failedRun(one, jobsOf.get(idOf(counted('CronJob', one))) ?? [])),
  ].sort(bySeverity);
}

/** Addons report the problems of their own pods. */
function isWatched({ metadata }: Described): boolean {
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

function shortage(application: Counted, pod: Pod | undefined): Problem {
  const { kind, namespace, name, ready, wanted } = application;
  const id = idOf(application);
  const [advice, words] = pod
    ? explainPod(pod)
    : ['Its pods are missing.', `describe ${kind.toLowerCase()} ${name}`];
  const fields = { namespace, advice, command: `kubectl -n ${namespace} ${words}` };
  return ready === 0
    ? problemOf('ApplicationDown', id, { ...fields, severity: 'critical', title: `${id} is down.` })
    : problemOf('ApplicationDegraded', id, {
        ...fields,
        title: `${id} has only ${ready} of ${wanted} pods ready.`,
      });
}

function explainPod({ metadata, status = {} }: Pod): readonly [advice: string, words: string] {
  const describe = `describe pod ${metadata?.name}`;
  const quote = (text = '') => text.slice(0, maxCauseCharacters).replace(/\.$/, '');
  const unscheduled = status.conditions?.find((one) => one.type === 'PodScheduled' && one.status === 'False');
  if (unscheduled) return [`No machine can take its pod: ${quote(unscheduled.message)}.`, describe];
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const container = containers.find(({ ready }) => !ready);
  if (container === undefined) return ['Its pod is not ready.', describe];
  const { name, state = {}, lastState } = container;
  const logs = `logs ${metadata?.name} -c ${name}`;
  const ended = state.waiting?.reason === 'CrashLoopBackOff' ? lastState?.terminated : state.terminated;
  if (ended?.reason === 'OOMKilled')
    return [`The container ${name} runs out of memory: raise its limit.`, describe];
  if (ended) return [`The container ${name} keeps ending with exit code ${ended.exitCode ?? 0}.`, logs];
  if (!state.waiting) return [`The container ${name} runs, but does not pass its probes.`, logs];
  return [
    `The container ${name} has not started: ${quote(state.waiting.message || state.waiting.reason)}.`,
    describe,
  ];
}

function failedRun({ metadata = {}, spec, status = {} }: CronJob, jobs: readonly Job[]): readonly Problem[] {
  const { namespace = '', name } = metadata;
  if (spec?.suspend || (status.lastScheduleTime ?? '') <= (status.lastSuccessfulTime ?? '')) return [];
  const hasFailed = ({ status: run }: Job): boolean =>
    (run?.startTime ?? '') > (status.lastSuccessfulTime ?? '') &&
    run?.conditions?.some((one) => one.type === 'Failed' && one.status === 'True') === true;
  if (status.active?.length && !jobs.some(hasFailed)) return [];
  return [
    problemOf('CronJobFailed', `${namespace}/${name}`, {
      namespace,
      title: `The last run of CronJob ${namespace}/${name} has failed.`,
      advice: status.lastSuccessfulTime
        ? `It last succeeded at ${status.lastSuccessfulTime}.`
        : 'It has never succeeded.',
      command: `kubectl -n ${namespace} describe cronjob ${name}`,
    }),
  ];
}
