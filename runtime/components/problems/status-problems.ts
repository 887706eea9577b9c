/** Turns what `trivet status` says on each node into one list of problems. Pure. */

import type { ClusterStatus } from '../../admin/protocol.ts';
import type { ProblemCode } from '../../base/problems/catalogue.ts';
import {
  type Problem,
  problemIf,
  problemOf,
  reportedBy,
  thisNode,
  withoutLog,
} from '../../base/problems/problem.ts';
import { problemsOfStatus } from '../../base/problems/sentences.ts';
import { isOfWorkload } from './application-problems.ts';
import { joinProblems } from './join-problems.ts';

const ofMembership: readonly ProblemCode[] = [
  'NoQuorum',
  'MachineOffline',
  'MachineMissing',
  'NotHighlyAvailable',
];

/** A problem that several nodes show becomes one. Only `own` decides which machines are online. */
export function statusProblems(own: ClusterStatus, others: readonly ClusterStatus[]): readonly Problem[] {
  const since = new Map(own.problems?.map((one) => [one.key, one.since]));
  const shown = [own, ...others].flatMap((status) =>
    [...problemsOfStatus(status), ...slotProblems(status.system)]
      .filter(({ code }) => !ofMembership.includes(code))
      .map((one) => (isOfWorkload(one) ? one : seenFromOutside(status.self.name, one))),
  );
  return joinProblems([
    ...membershipProblems(own).map((one) => ({ ...one, since: since.get(one.key) })),
    ...shown,
  ]);
}

function seenFromOutside(node: string, found: Problem): Problem {
  const problem = withoutLog(reportedBy(node, found));
  if (problem.kind !== 'UnplannedRestart') return problem;
  // The advice has the time of the crash, so each crash is an alert of its own.
  const key = `UnplannedRestart/${node}/${problem.advice}`;
  return { ...problem, key, title: problem.title.replace('This machine', node) };
}

/** Never change the keys, because stored alerts continue under them. */
export function membershipProblems(status: ClusterStatus): readonly Problem[] {
  const { leader, nodes, reason, self, time, expectedNodes = 1 } = status;
  const advice = reason ?? '';
  if (leader === null) {
    const title = `${self.name} reaches no quorum.`;
    return [
      problemOf('NoQuorum', `Node ${self.name}`, {
        key: `NoQuorum/${self.name}`,
        title,
        advice,
        nodes: [self.name],
      }),
    ];
  }
  // Only the leader knows which machines are offline, and it has not answered.
  if (time === null) return [];
  const offline = nodes.filter(({ online, isJoining, role }) => !online && !(isJoining && role !== 'voter'));
  const problems = offline.map(({ name }) => offlineProblem(name, reason === null));
  const isSmall = nodes.length - offline.length < 3;
  if (reason === null || offline.some(({ role }) => isSmall || role === 'voter')) return problems;
  if (nodes.length < expectedNodes) {
    const title = `The site is meant to have ${expectedNodes} machines, but has ${nodes.length}.`;
    const remedy = `${advice} If it shall stay smaller, lower cluster.expect.`;
    return [...problems, problemOf('MachineMissing', 'Cluster', { title, advice: remedy })];
  }
  if (nodes.length === 1) return problems;
  // A site with two machines was built without high availability, and a new machine soon brings it.
  const severity = isSmall || nodes.some(({ isJoining }) => isJoining) ? 'info' : 'warning';
  const title = 'The cluster would not survive the loss of a machine.';
  return [
    ...problems,
    problemOf('NotHighlyAvailable', 'Cluster', { key: 'NotHighlyAvailable/', severity, title, advice }),
  ];
}

function offlineProblem(name: string, survivesAnother: boolean): Problem {
  const risk = survivesAnother ? '' : 'The cluster works, but would not survive another loss. ';
  return problemOf('MachineOffline', `Node ${name}`, {
    key: `MachineOffline/${name}`,
    severity: survivesAnother ? 'warning' : 'critical',
    title: `${name} is offline.`,
    advice: `${risk}Check its power and its network cable. If it is broken for good, put a blank machine in its place, or see trivet remove-node --help.`,
    command: survivesAnother ? 'trivet status' : 'trivet status --wait-ha',
    nodes: [name],
  });
}

export function slotProblems(system: ClusterStatus['system']): readonly Problem[] {
  const { lastUpdate, bootLoader, problem } = system ?? {};
  return [
    ...problemIf('UpdateNotInstalled', thisNode, lastUpdate?.ok === false && lastUpdate.message),
    ...problemIf('BootLoaderNotUpdated', thisNode, bootLoader?.ok === false && bootLoader.message),
    ...problemIf('SlotsUnreadable', thisNode, problem),
  ];
}
