/** Watches the whole site from one node. A ConfigMap tells the next such node what was already sent. */

import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { applyConfigMap } from '../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { followWorkloads } from '../problems/follow-workloads.ts';
import type { Statuses } from '../problems/read-statuses.ts';
import { alertsRecord, parseAlerts } from './alert.ts';
import { Notifier, type NotifierOptions, roundMilliseconds, type StoredAlerts } from './notifier.ts';
import { observeSite } from './observe-site.ts';

interface WatchOptions extends NotifierOptions {
  readonly client: ApiClient;
  readonly readStatuses: () => Promise<Statuses>;
}

export interface AlertsRecord extends StoredAlerts {
  /** Full sentences about receivers that fail. */
  readonly failures: readonly string[];
  /** The kinds of these receivers, in the same order. */
  readonly failing: readonly string[];
}

const metadata = { namespace: 'kube-system', name: 'trivet-alerts' };
export const recordRef = refIn(resources.configMaps, metadata);

export async function readRecord(client: ApiClient): Promise<AlertsRecord> {
  const found = await client.find(recordRef);
  const failures = (found?.data?.failures ?? '').split('\n').filter(Boolean);
  return {
    alerts: parseAlerts(found?.data?.alerts ?? ''),
    sightings: found?.data?.sightings ?? '',
    failures,
    failing: (found?.data?.failing ?? '').split(' '),
  };
}

export async function watchSite(context: ControllerContext, options: WatchOptions): Promise<void> {
  const { clock, signal, log } = context;
  const { client } = options;
  const workloads = followWorkloads(context);
  let notifier: Notifier | null = null;
  let written = '';
  const round = async (): Promise<void> => {
    notifier ??= new Notifier(options, await readRecord(client));
    const statuses = await options.readStatuses();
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
  await repeat({ clock, log, signal, everyMilliseconds, failure }, round);
}
