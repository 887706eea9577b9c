/** Starts the addon `alerts`. One node watches the site, and every node watches itself. */

import { randomUUID } from '../../base/host/random.ts';
import { headed, problemOf } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { within } from '../../base/within.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import type { ComponentContext, NodeServices, RunningComponent, Server } from '../component.ts';
import { fleetSiteOf } from '../fleet/declaration.ts';
import { readStatuses } from '../problems/read-statuses.ts';
import { componentClient } from '../runner/rights.ts';
import { alertOf } from './alert.ts';
import { LocalRecord } from './local-record.ts';
import { methods } from './methods.ts';
import { Notifier, type NotifierOptions } from './notifier.ts';
import { findReceivers, type Receivers } from './receivers.ts';
import { send } from './send.ts';
import { watchSelf } from './watch-self.ts';
import { readRecord, recordRef, watchSite } from './watch-site.ts';

export { rights } from './rights.ts';

const limitMilliseconds = 5_000;
/** A workflow answers before it runs. */
const teamsNote = ' (if no card appears, see the workflow’s run history)';

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { config, clock, credentials } = context;
  const client = clientOf(context.server);
  const record = new LocalRecord(context, client);
  context.configChanges.listen(() => void record.readSecrets(), context.signal);
  await record.readSecrets();
  const settings = () => addonSettings(config(), 'alerts');
  const receivers = () => findReceivers(settings(), record.secrets);
  const options: NotifierOptions = {
    clock,
    settings,
    receivers: () => receivers().usable,
    send: (receiver, alerts) => {
      const cluster = settings().site || config().cluster.name;
      const site = settings().site || fleetSiteOf(config())?.name || cluster;
      return send(receiver, { site, cluster, clusterId: credentials().clusterId, alerts }, settings());
    },
  };
  const withoutHeartbeat = () => receivers().usable.filter(({ kind }) => kind !== 'heartbeat');
  const notifier = new Notifier({ ...options, receivers: withoutHeartbeat }, record);
  let watchedAt = clock.now();
  const status = () => {
    watchedAt = clock.now();
    return context.status();
  };
  void watchSelf(context, { notifier, record, settings, watchedAt: () => watchedAt });
  let leading: AbortSignal | null = null;
  return {
    lead: (term, tracked) => {
      leading = term.signal;
      void watchSite(term, {
        ...options,
        client: clientOf(tracked),
        readStatuses: () => readStatuses({ ...context, status }, 'alerts/status'),
      });
    },
    details: () => (leading?.aborted === false ? [`${context.nodeName()} sends the alerts`] : []),
    pages: { alerts: async () => jsonAnswer(200, await status()) },
    problems: () => [
      ...listedProblems('AddonMisconfigured', 'Addon alerts', receivers().faults),
      ...Object.entries(notifier.failing()).map(([kind, text]) => undelivered(kind, text)),
    ],
    clusterProblems: async () => {
      const { failures, failing } = await readRecord(client);
      return failures.map((text, index) => undelivered(failing[index] || `${index + 1}`, text));
    },
    methods: methods.serve({
      'alerts.list': () => listAlerts(client, notifier),
      'alerts.test': () => record.readSecrets().then(() => sendTest(receivers(), options)),
    }),
    stop: (reason) => (reason === 'disabled' ? record.erase() : undefined),
  };
}

export async function cleanUp({ server }: NodeServices, { deleteData }: { readonly deleteData: boolean }) {
  if (deleteData) await perform(clientOf(server), { kind: 'remove', ref: recordRef });
}

function undelivered(receiver: string, text: string) {
  return problemOf('AlertsNotDelivered', `Receiver ${receiver}`, { ...headed(text), isOfUplink: true });
}

async function listAlerts(client: ApiClient, own: Notifier) {
  const ofSite = await within(limitMilliseconds, readRecord(client)).catch(() => null);
  return {
    alerts: [...own.alerts, ...(ofSite?.alerts ?? [])].filter(({ isSilent }) => !isSilent),
    warnings: [
      ...own.failures(),
      ...(ofSite?.failures ?? ['This node reaches no quorum, so it shows only its own alerts.']),
    ],
  };
}

async function sendTest({ usable, faults }: Receivers, options: NotifierOptions) {
  const problem = problemOf('Test', randomUUID(), {
    title: 'This is a test.',
    advice: 'Alerts reach you. No action is needed.',
  });
  const alerts = [alertOf(problem, options.clock.wallNow())];
  const results = await Promise.all(usable.map((receiver) => options.send(receiver, alerts)));
  return {
    sent: usable
      .filter((_, index) => results[index] === null)
      .map(({ kind, url }) => `${kind} at ${url.host}${kind === 'teams' ? teamsNote : ''}`),
    failures: [...faults, ...results.filter((failure) => failure !== null)],
  };
}

function clientOf(server: Server): ApiClient {
  return componentClient(server, 'trivet-alerts/1');
}
