/** Watches the whole site from one node. A ConfigMap tells the next such node what was already sent. */

import { entryOf } from '../../base/problems/catalogue.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { applyConfigMap } from '../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import type { Term } from '../component.ts';
import { isOfWorkload, type Workloads } from '../problems/application-problems.ts';
import { followWorkloads } from '../problems/follow-workloads.ts';
import { circumstancesOf, observeWorkloads } from '../problems/observed-workloads.ts';
import type { Statuses } from '../problems/read-statuses.ts';
import { withApplications } from '../problems/site-problems.ts';
import { statusProblems } from '../problems/status-problems.ts';
import { alertsRecord, parseAlerts } from './alert.ts';
import { Notifier, type NotifierOptions, roundMilliseconds } from './notifier.ts';
import type { Observation } from './plan-alerts.ts';

const metadata = { namespace: 'kube-system', name: 'trivet-alerts' };
export const recordRef = refIn(resources.configMaps, metadata);

export async function readRecord(client: ApiClient) {
  const found = await client.find(recordRef);
  const failures = (found?.data?.failures ?? '').split('\n').filter(Boolean);
  return {
    alerts: parseAlerts(found?.data?.alerts ?? ''),
    sightings: found?.data?.sightings ?? '',
    /** Full sentences about receivers that fail. */
    failures,
    /** The kinds of these receivers, in the same order. */
    failing: (found?.data?.failing ?? '').split(' '),
  };
}

export async function watchSite(term: Term, options: NotifierOptions, readStatuses: () => Promise<Statuses>) {
  const { client, signal } = term;
  const workloads = followWorkloads(term);
  let notifier: Notifier | null = null;
  let written = '';
  const round = async (): Promise<void> => {
    notifier ??= new Notifier(options, await readRecord(client));
    const statuses = await readStatuses();
    // Only the leader of the datastore knows which machines are offline.
    if (signal.aborted || statuses.own.time === null) return;
    // Send before storing, so that a full disk can still be reported.
    await notifier.step(observeSite(statuses, workloads()));
    const data = {
      alerts: alertsRecord.encode(notifier.alerts),
      failures: notifier.failures().join('\n'),
      failing: Object.keys(notifier.failing()).join(' '),
      sightings: notifier.sightings,
    };
    if (JSON.stringify(data) === written) return;
    await applyConfigMap(client, recordRef, data);
    written = JSON.stringify(data);
  };
  const everyMilliseconds = () => roundMilliseconds(options.settings());
  const failure = 'the list of alerts is not available';
  await repeat({ ...term, everyMilliseconds, failure }, round);
}

/**
 * Lists the site's problems, and holds those that are unknown now, or only follow from another one.
 * @param workloads null while they have not been listed
 */
export function observeSite({ own, others }: Statuses, workloads: Workloads | null): Observation {
  const shown = statusProblems(own, others);
  const problems = workloads
    ? withApplications(shown, observeWorkloads(workloads, circumstancesOf(own)))
    : shown;
  const keys = new Set(problems.map(({ key }) => key));
  const offline = own.nodes.filter(({ online }) => !online).map(({ name }) => name);
  const silent = new Set(own.nodes.flatMap(({ name, online }) => (online ? name : [])));
  for (const { self } of [own, ...others]) silent.delete(self.name);
  const running = new Set(
    workloads?.cronJobs.flatMap(({ metadata, status }) =>
      status?.active?.length ? `CronJobFailed/${metadata?.namespace}/${metadata?.name}` : [],
    ),
  );
  const isOnlyOf = ({ kind, key, nodes }: Problem, names: readonly string[]): boolean =>
    kind !== 'MachineOffline' &&
    !keys.has(key) &&
    nodes.length > 0 &&
    nodes.every((name) => names.includes(name));
  const isHeld = (problem: Problem): boolean => {
    const { code, key } = problem;
    if (!isOfWorkload(problem)) return isOnlyOf(problem, [...silent]);
    if (workloads === null) return true;
    if (code === 'ApplicationDegraded') return keys.has(key.replace(code, 'ApplicationDown'));
    return running.has(key) && !keys.has(key);
  };
  const followsLoss = (problem: Problem): boolean =>
    entryOf(problem.code).followsOffline || isOnlyOf(problem, offline);
  return {
    problems: problems.filter(({ severity }) => severity !== 'info'),
    isHeld,
    loss: { machines: offline, explains: followsLoss },
  };
}
