/**
 * Corrects the API's word "ready" for people. The API keeps it for a while after a machine is lost, and gives
 * it to a crashing container for the seconds in which that runs. Pure.
 */

import type { ClusterStatus, NodeStatus } from '../../admin/protocol.ts';
import type { ContainerStatus, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { FollowedMembers } from '../nodes/members.ts';
import { hasEnded, idOf, isReady, ownerOf, type Workloads } from './application-problems.ts';
import { wasInterrupted } from './explain-pod.ts';

export interface Circumstances {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** The names of the machines that are known to be offline. */
  readonly offline: readonly string[];
  /** Whether the pod is known not to run, whatever the API says. */
  readonly isAbsent?: (pod: Pod) => boolean;
}

/** A container that has ended after a longer run is in no crash loop. */
const maxCrashSeconds = 60;
/** A crashing container must outlast its previous run twice, and at least this long. */
const minProofSeconds = 10;
/** The exit code after SIGTERM, as with `trivet restart`. */
const terminatedCode = 143;

/** Without the leader's answer, a node does not know which machines are offline. */
export function circumstancesOf({ nodes, leader, time }: ClusterStatus, ownTime = 0): Circumstances {
  const known = leader === null || time === null ? [] : nodes.filter(({ isAwaited }) => !isAwaited);
  return { now: time ?? ownTime, offline: offlineAmong(known) };
}

export function offlineMembers(members: FollowedMembers): readonly string[] {
  return offlineAmong(members.known()?.map(({ name, isOnline }) => ({ name, online: isOnline })) ?? []);
}

/** A replacement can have the name of the dead machine. */
function offlineAmong(nodes: readonly Pick<NodeStatus, 'name' | 'online'>[]): readonly string[] {
  const online = new Set(nodes.flatMap((one) => (one.online ? one.name : [])));
  return [...new Set(nodes.map(({ name }) => name)).difference(online)];
}

export function observeWorkloads<All extends Workloads>(all: All, circumstances: Circumstances): All {
  const pods = all.pods.map((pod) => observePod(pod, circumstances));
  const podsOf = Map.groupBy(
    pods.filter((pod) => !hasEnded(pod)),
    (pod) => idOf(ownerOf(pod)),
  );
  const recount = <Field extends string>(
    kind: string,
    sets: readonly (Pick<Pod, 'metadata'> & {
      status?: { [Name in Field]?: number | undefined } | undefined;
    })[],
    field: Field,
  ) =>
    sets.map((set) => {
      const { namespace = '', name = '' } = set.metadata ?? {};
      const own = podsOf.get(idOf({ kind, namespace, name })) ?? [];
      if (own.every(isReady)) return set;
      const ready = Math.min(set.status?.[field] ?? 0, own.filter(isReady).length);
      return { ...set, status: { ...set.status, [field]: ready } };
    });
  return {
    ...all,
    pods,
    offline: circumstances.offline,
    deployments: recount('Deployment', all.deployments, 'readyReplicas'),
    statefulSets: recount('StatefulSet', all.statefulSets, 'readyReplicas'),
    daemonSets: recount('DaemonSet', all.daemonSets, 'numberReady'),
  };
}

function observePod(pod: Pod, { now, offline, isAbsent }: Circumstances): Pod {
  const { containerStatuses = [], conditions = [] } = pod.status ?? {};
  const crashing = containerStatuses.filter((one) => isBetweenCrashes(one, now));
  const isGone = offline.includes(pod.spec?.nodeName ?? '') || isAbsent?.(pod);
  if (crashing.length === 0 && !isGone) return pod;
  const looping = { ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } } };
  const status = {
    ...pod.status,
    conditions: conditions.filter(({ type }) => type !== 'Ready'),
    containerStatuses: containerStatuses.map((one) =>
      crashing.includes(one) ? { ...one, ...looping } : one,
    ),
  };
  return { ...pod, status };
}

function isBetweenCrashes({ state, lastState }: ContainerStatus, now: number): boolean {
  const ended = lastState?.terminated;
  if (!state?.running || !ended || wasInterrupted(ended) || ended.exitCode === terminatedCode) return false;
  const lastSeconds = (Date.parse(ended.finishedAt ?? '') - Date.parse(ended.startedAt ?? '')) / 1000;
  // A start in the future comes from a wrong clock, and must not make the problem last.
  const seconds = Math.abs(now - Date.parse(state.running.startedAt ?? '')) / 1000;
  return lastSeconds <= maxCrashSeconds && seconds < Math.max(minProofSeconds, 2 * lastSeconds);
}
