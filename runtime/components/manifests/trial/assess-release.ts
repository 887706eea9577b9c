/** Combines the site's health with the state of a release's own objects. Pure. */

import type { Problem } from '../../../base/problems/problem.ts';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { numberAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { StatefulSet } from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { Job } from '../../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import { isStopped } from '../../../kubernetes/api/service-commands.ts';
import { hasEnded, idOf, isReady, ownerOf, type Workloads } from '../../problems/application-problems.ts';
import { explainPods } from '../../problems/explain-pod.ts';
import type { Refusal } from '../apply/inventory.ts';
import type { Round } from '../apply/manifests-keeper.ts';
import { manifests as manifestsComponent } from '../declaration.ts';
import { isAboutSecret } from '../objects/object-key.ts';
import {
  containersOf,
  isPulling,
  isStarting,
  isUnproven,
  progressOf,
  stuckJobs,
  stuckPods,
  subjectOf,
  subjectOfKey,
  type Workload,
  workloadsBySubject,
} from '../objects/workloads.ts';
import { hashOf } from '../plan/job-runs.ts';
import { isTask } from '../plan/plan-hook.ts';
import type { Watch } from '../state/state.ts';
import { aspectOf, type Finding, type ReleaseLook } from './observation.ts';
import { servingFindings } from './serving.ts';
import { type ListedTask, type TaskState, taskState } from './tasks.ts';

export interface ReleaseFacts {
  readonly objects: readonly ApiObject[];
  readonly round: Round;
  /** The tasks that this release has started or will start, with their objects. */
  readonly tasks: readonly { readonly task: ListedTask; readonly live: ApiObject | null }[];
  readonly workloads: Workloads;
  readonly health: readonly Problem[];
  /** `Watch.foreign`; null outside of a trial. */
  readonly foreignBefore: Watch['foreign'] | null;
  readonly changed: Watch['changed'];
  /** The pods with a container that has restarted since the last observation. */
  readonly restarted: readonly Pod[];
}

export interface Assessment extends ReleaseLook {
  readonly foreign: Watch['foreign'];
  /** The changed workloads without a ready new pod. */
  readonly unready: readonly string[];
  /** The tasks that have finished at least one attempt. */
  readonly ranTasks: readonly Readonly<{ subject: string; hasSucceeded: boolean; hasEnded: boolean }>[];
  readonly runningTasks: readonly string[];
  /** Whether the objects of a chart still wait for its hooks. */
  readonly isHeldByHooks: boolean;
  readonly podsOf: ReadonlyMap<string, readonly Pod[]>;
  readonly stuck: readonly Pod[];
  readonly stuckJobs: readonly Job[];
}

const warning = (subject: string, title: string): Finding => ({ subject, severity: 'warning', title });

export function assessRelease(facts: ReleaseFacts): Assessment {
  const { objects, round, workloads } = facts;
  const podsOf = Map.groupBy(workloads.pods, (pod) => idOf(ownerOf(pod)));
  const all = workloadsBySubject(workloads);
  const subjects = new Set(objects.map(subjectOf));
  const own = objects.flatMap((manifest) => {
    const subject = subjectOf(manifest);
    const live = manifest.apiVersion === 'apps/v1' && all.get(subject);
    return live && !isStopped(live) ? { manifest, subject, live, pods: podsOf.get(subject) ?? [] } : [];
  });
  const tasks = facts.tasks.map(({ task, live }) => {
    const subject = subjectOfKey(task.key);
    return { subject, live, state: taskState(task, live), pods: podsOf.get(subject) ?? [] };
  });
  const runningTasks = tasks.filter(({ state, pods }) => state === 'active' && pods.some(hasRun));
  const [running] = runningTasks;
  const succeeded = tasks.filter(
    ({ state, live }) =>
      state === 'succeeded' || (state !== 'waiting' && (live as ObjectLike<Job> | null)?.status?.succeeded),
  );
  const foreign = foreignWorkloads(all, workloads, subjects);
  const isExcused = excuses(facts, foreign);
  const unready = own
    .filter(
      ({ subject, manifest, live, pods }) =>
        facts.changed.includes(subject) && isUnproven(manifest.kind, live, pods),
    )
    .map(({ subject }) => subject);
  const findings = [
    ...facts.health.filter((problem) => !isExcused(problem)),
    ...objectFindings(round, new Set(facts.tasks.map(({ task }) => task.key))),
    ...tasks.flatMap(taskFindings),
    ...own.flatMap(podFindings),
    ...unready.map((subject) => warning(aspectOf(subject, 'template'), `No new pod of ${subject} is ready.`)),
    ...facts.restarted
      .map((pod) => idOf(ownerOf(pod)))
      .filter((subject) => subjects.has(subject))
      .map((subject) => warning(aspectOf(subject, 'pods'), `A container of ${subject} keeps restarting.`)),
    ...own.flatMap(({ manifest, subject, pods }) =>
      servingFindings(manifest, pods, facts.changed.includes(subject)),
    ),
  ];
  const awaited = new Set(findings.map(({ subject }) => subject));
  const isAtWork = (pod: Pod): boolean => isPulling(pod) || isStarting(pod);
  const isUnknown = round.tasks === null && objects.some(isTask);
  return {
    findings,
    unready,
    progress: own.reduce((sum, { live }) => sum + progressOf(live), 0),
    bystanders: facts.health
      .filter(({ code, subject }) => code !== 'CheckFailed' && !subjects.has(subject))
      .map(({ subject }) => subject),
    spared: round.spared.map(subjectOfKey),
    dropsObjects: round.dropped.length > 0,
    succeededTasks: succeeded.length,
    templates: hashOf(stringifyJson(own.map(({ live }) => live.spec?.template))),
    isWorking: running !== undefined || [...own, ...tasks].some(({ pods }) => pods.some(isAtWork)),
    deadlineSeconds: Math.max(
      0,
      ...own
        .filter(({ subject }) => awaited.has(subject))
        .map(({ manifest }) => Math.min(numberAt(manifest, 'spec', 'progressDeadlineSeconds'), 86_400)),
    ),
    changingTask: succeeded[0]?.subject ?? null,
    ranTasks: tasks.flatMap((task) => {
      const { subject, state, pods } = task;
      const hasSucceeded = succeeded.includes(task);
      const hasRun = hasSucceeded || state === 'failed' || (state === 'active' && pods.some(hasFailedOnce));
      return hasRun ? { subject, hasSucceeded, hasEnded: state !== 'active' } : [];
    }),
    runningTasks: runningTasks.map(({ subject }) => subject),
    isHeldByHooks: round.heldCharts.length > 0,
    runningTask: running?.subject ?? (isUnknown ? 'perhaps one of its Jobs' : null),
    foreign,
    podsOf,
    stuckJobs: stuckJobs(workloads, subjects, podsOf),
    stuck: own.flatMap(({ manifest, live, pods }) =>
      manifest.kind === 'StatefulSet' ? stuckPods(live as StatefulSet, pods) : [],
    ),
  };
}

/** Whether a task's program runs, or has just ended well. */
function hasRun({ status }: Pod): boolean {
  return (
    status?.containerStatuses?.some(({ state }) => state?.running || state?.terminated?.exitCode === 0) ===
    true
  );
}

function hasFailedOnce(pod: Pod): boolean {
  return containersOf(pod).some(
    ({ state, lastState }) => (state?.terminated ?? lastState?.terminated)?.exitCode,
  );
}

/** Workloads with an owner are left out, because a release can create them through an operator. */
export function foreignWorkloads(
  all: ReadonlyMap<string, Workload>,
  { pods, jobs = [] }: Workloads,
  own: ReadonlySet<string>,
): Watch['foreign'] {
  const named = (kind: string) => (one: Pick<Pod, 'metadata'>) =>
    [subjectOf({ ...one, kind } as ApiObject), one] as const;
  return Object.fromEntries(
    [...all, ...pods.map(named('Pod')), ...jobs.map(named('Job'))]
      .filter(([subject, { metadata }]) => !own.has(subject) && !metadata?.ownerReferences?.length)
      .map(([subject, { metadata }]) => [subject, Number(metadata?.generation ?? 0)]),
  );
}

/**
 * A release is not blamed for what it drops, nor for what others have created or changed during its trial.
 */
function excuses({ round, foreignBefore }: ReleaseFacts, foreign: Watch['foreign']) {
  const dropped = new Set(round.dropped.map(subjectOfKey));
  return ({ code, subject, rivals = [] }: Problem): boolean =>
    // The trial has fresher facts about its own list, and the other lists have their own trials.
    (code in manifestsComponent.problems && code !== 'CheckFailed') ||
    (foreignBefore !== null &&
      (dropped.has(subject) ||
        // A renamed object gets its route or address only when its predecessor is pruned.
        (rivals.length > 0 && rivals.every((rival) => dropped.has(rival))) ||
        (subject in foreign && foreign[subject] !== foreignBefore[subject])));
}

export function refusalFinding({ what, reason }: Refusal): Finding {
  const subject = subjectOfKey(what);
  const advice = isAboutSecret(what) ? 'The agent’s log has the reason.' : reason.replace(/[^.…]$/, '$&.');
  return { ...warning(aspectOf(subject, 'manifest'), `${subject} is not applied.`), advice };
}

function objectFindings({ refusals, heldCharts }: Round, taskKeys: ReadonlySet<string>): readonly Finding[] {
  return [
    ...refusals.filter(({ what, isWait }) => !(isWait && taskKeys.has(what))).map(refusalFinding),
    ...heldCharts.map((name) => warning(`Chart ${name}`, `The chart ${name} waits for its hooks.`)),
  ];
}

function taskFindings(task: { subject: string; state: TaskState; pods: readonly Pod[] }): readonly Finding[] {
  const { subject, state, pods } = task;
  if (state === 'failed') return [{ ...warning(subject, `${subject} has failed.`), isFinal: true }];
  if (state === 'succeeded' || state === 'suspended') return [];
  return [{ ...warning(aspectOf(subject, 'run'), `${subject} has not finished.`), ...causeIn(pods) }];
}

/** Failing pods have their own subject, so that they count even if the workload lacked a replica before. */
function podFindings({
  subject,
  pods,
}: {
  readonly subject: string;
  readonly pods: readonly Pod[];
}): readonly Finding[] {
  const cause = causeIn(pods.filter((pod) => !hasEnded(pod)));
  return cause.isTelling
    ? [{ ...warning(aspectOf(subject, 'pods'), `A pod of ${subject} does not run.`), ...cause }]
    : [];
}

function causeIn(pods: readonly Pod[]) {
  const waiting = pods.filter((pod) => !isReady(pod) && !pod.metadata?.deletionTimestamp);
  const { advice = '', hasFailed = false, isOfUplink = false } = explainPods(waiting) ?? {};
  return !hasFailed && waiting.some(isPulling)
    ? { advice: 'Its image is being pulled.', isOfUplink: true, isTelling: true }
    : { advice, isOfUplink, isTelling: hasFailed };
}
