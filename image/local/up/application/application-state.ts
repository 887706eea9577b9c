/** The state of the application in a local cluster, with which `trivet up` ends. Pure. */

import { oneLine } from '../../../../runtime/base/terminal-output.ts';
import { describeVerdict } from '../../../../runtime/components/manifests/state/describe-verdict.ts';
import type { Verdict } from '../../../../runtime/components/manifests/state/verdicts.ts';
import {
  applicationProblems,
  idOf,
  isWatched,
  ownerOf,
  type Workloads,
} from '../../../../runtime/components/problems/application-problems.ts';
import type { Job } from '../../../../runtime/kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import { oneOffContainerOf } from '../../../../runtime/kubernetes/api/service-commands.ts';
import type { Address } from './addresses.ts';

export interface ApplicationState {
  /** The verdict on the recipe's manifests; null if they have none. */
  readonly release: Verdict | null;
  readonly isApplied: boolean;
  /** A sentence for each object that the API has refused, or that waits. */
  readonly unapplied: readonly string[];
  readonly workloads: readonly WorkloadState[];
  readonly addresses: readonly Address[];
}

export interface WorkloadState {
  /** Such as `Deployment default/web`. */
  readonly name: string;
  readonly state: 'ready' | 'starting' | 'failing' | 'stopped';
  /** Full sentences; '' if it is ready. */
  readonly problem: string;
  /** The command that shows more; '' if there is none. */
  readonly command: string;
}

export function isUndone({ release }: ApplicationState): boolean {
  return ['undoing', 'undone', 'postponed'].includes(release?.outcome ?? '');
}

/** The problems are those of `trivet status`, without its delays. */
export function describeWorkloads(all: Workloads): readonly WorkloadState[] {
  const states = new Map<string, WorkloadState>();
  const add = (name: string, fields: Partial<WorkloadState> = {}): void =>
    void states.set(name, { name, state: 'ready', problem: '', command: '', ...fields });
  const nameOf = (kind: string, { metadata: { namespace = '', name = '' } = {} }: Pick<Job, 'metadata'>) =>
    idOf({ kind, namespace, name });
  const lists = {
    Deployment: all.deployments,
    StatefulSet: all.statefulSets,
    DaemonSet: all.daemonSets,
    CronJob: all.cronJobs,
  };
  for (const [kind, list] of Object.entries(lists))
    for (const one of list) if (isWatched(one)) add(nameOf(kind, one));
  for (const pod of all.pods)
    if (isWatched(pod) && ownerOf(pod).kind === 'Pod' && pod.status?.phase === 'Running')
      add(nameOf('Pod', pod));
  for (const job of all.jobs ?? [])
    if (
      isWatched(job) &&
      ownerOf(job).kind !== 'CronJob' &&
      oneOffContainerOf(job) === undefined &&
      !job.spec?.suspend
    )
      add(nameOf('Job', job), stateOfJob(job));
  for (const { code, subject, title, advice, command, delaySeconds } of applicationProblems(all)) {
    const isShortage = ['ApplicationDown', 'ApplicationDegraded', 'RolloutStuck'].includes(code);
    // A shortage has a delay of its own only if a pod has clearly failed.
    const state =
      code === 'ApplicationStopped'
        ? 'stopped'
        : isShortage && delaySeconds === undefined
          ? 'starting'
          : 'failing';
    add(subject, { state, problem: isShortage ? advice : `${title} ${advice}`, command });
  }
  return [...states.values()];
}

function stateOfJob({ status }: Job): Partial<WorkloadState> {
  const has = (type: string) => status?.conditions?.some((one) => one.type === type && one.status === 'True');
  if (has('Failed')) return { state: 'failing', problem: 'It has failed.' };
  return has('Complete') ? {} : { state: 'starting', problem: 'It has not finished.' };
}

/** Words the state for the end of `trivet up`, in paragraphs, each after an empty line. */
export function formatApplication({
  release,
  isApplied,
  unapplied,
  workloads,
  addresses,
}: ApplicationState): readonly string[] {
  const notes = [
    ...(release?.outcome === 'stopped' ? [describeVerdict(release)] : []),
    ...unapplied.map((text) => `Not applied yet: ${text}`),
    ...(isApplied || unapplied.length > 0 ? [] : ['The manifests are not applied yet.']),
  ];
  const states = workloads.map(
    ({ name, state, problem, command }) =>
      [name, state === 'ready' ? state : `${state}: ${problem}${command && ` See: ${command}`}`] as const,
  );
  return [
    ...paragraph('Application:', [...columns(states), ...notes]),
    ...paragraph('Addresses:', columns(addresses.map(({ name, text }) => [name, text]))),
  ];
}

function columns(rows: readonly (readonly [string, string])[]): readonly string[] {
  const width = rows.reduce((widest, [name]) => Math.max(widest, name.length), 0);
  return rows.map(([name, text]) => `${name.padEnd(width)}  ${text}`);
}

/** The messages of pods can have control characters. */
function paragraph(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', heading, ...lines.map((line) => `  ${oneLine(line)}`)];
}
