import { ApiError } from '../../../kubernetes/api/status.ts';
import type { HttpHandler } from '../../../kubernetes/apiserver/http/exchange.ts';
import { keyOf, pathOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { serveLog } from '../../../kubernetes/node/connections/local-pods.ts';
import type { RunningNode } from '../../../kubernetes/node/start-node.ts';
import type { ComponentContext } from '../../component.ts';
import { fleetSiteOf } from '../../fleet/declaration.ts';
import { offlineMembers } from '../../problems/observed-workloads.ts';
import { readText } from '../../site-copy/read-text.ts';
import { nodeMetrics, podMetrics, type Rights } from '../../site-copy/rights.ts';
import { sizeOf } from '../../volumes/describe-volumes.ts';
import { roomOf } from '../../volumes/volume-room.ts';
import type { View } from '../serve.ts';
import { graphHours, type VolumeUse } from '../views.ts';
import { describeDetails } from './application-details.ts';
import { type Application, listApplications, readWorkloads } from './applications.ts';
import { describeSite } from './describe-site.ts';
import { describeSystem } from './describe-system.ts';
import { applicationGraphs, machineGraphs, recentGraphs } from './graphs.ts';
import type { Observer } from './observer.ts';

interface Asked {
  readonly context: ComponentContext;
  readonly observer: Observer;
  readonly node: RunningNode | null;
  readonly rights: Rights;
  readonly query: URLSearchParams;
}

const logLines = 300;
const maxLogBytes = 256 * 1024;

export function openViews(context: ComponentContext, observer: Observer): ReadonlyMap<string, View> {
  const views = { site, application, logs, volumes, system, graphs };
  return new Map(
    Object.entries(views).map(([name, view]): [string, View] => [
      `/api/${name}`,
      async (user, query) =>
        view({
          context,
          observer,
          query,
          node: context.runningNode(),
          rights: await observer.rightsOf(user),
        }),
    ]),
  );
}

async function site({ context: { config, clock }, observer, rights }: Asked) {
  const hasMonitoring = config().addons.monitoring?.enabled === true;
  const [reports, backup] = await Promise.all([observer.reports(), observer.lastBackup()]);
  const view = describeSite(rights, reports, { now: clock.wallNow(), hasMonitoring, backup });
  return { ...view, cluster: fleetSiteOf(config())?.name ?? view.cluster };
}

async function application(asked: Asked) {
  const { context, observer, rights } = asked;
  const found = findApplication(asked);
  const [events, metrics] = await Promise.all([
    rights.mayList(resources.events, found.namespace) ? observer.events(found) : null,
    rights.mayList(podMetrics, found.namespace) ? observer.podMetrics(found.namespace) : [],
  ]);
  return describeDetails(
    found,
    events,
    metrics,
    context.config().manifests.sources.map(({ name }) => name),
  );
}

/** A hidden application gets the same answer as a missing one. */
function findApplication({ context: { clock, members }, rights, query }: Asked): Application {
  const workloads = readWorkloads(rights, { now: clock.wallNow(), offline: offlineMembers(members) });
  const found = listApplications(workloads).find((one) =>
    (['kind', 'namespace', 'name'] as const).every((field) => one[field] === query.get(field)),
  );
  if (found !== undefined) return found;
  throw new ApiError('NotFound', 'This application does not exist, or you may not see it.');
}

async function logs({ context: { server, serving, nodeName }, node, rights, query }: Asked) {
  const [namespace = '', name = '', container = '', previous = 'false'] = [
    'namespace',
    'pod',
    'container',
    'previous',
  ].map((field) => query.get(field) ?? undefined);
  demand(rights.mayReadLog(namespace, name), 'read the logs of this pod');
  const pod = rights.list(resources.pods).find((one) => keyOf(one) === `${namespace}/${name}`);
  if (pod === undefined) throw new ApiError('NotFound', 'This pod does not exist any more.');
  const handle: HttpHandler = async (request) => {
    if (node !== null && pod.spec?.nodeName === nodeName())
      return await serveLog(node.localPods(), pod, request);
    if (serving.obstacle === null) return await server.handleAs(rights.user, request);
    throw new ApiError(
      'ServiceUnavailable',
      `Without a quorum, ${nodeName()} has only the logs of its own pods.`,
    );
  };
  const path = pathOf(resources.pods, { namespace, name, subresource: 'log' });
  const options = { container, previous, timestamps: 'true', tailLines: String(logLines) };
  return { text: await readText(handle, path, options, maxLogBytes) };
}

async function volumes({ observer, rights }: Asked): Promise<VolumeUse> {
  const claims = rights.list(resources.persistentVolumeClaims);
  const used = claims.length === 0 ? null : await observer.volumeUse();
  return Object.fromEntries(
    claims.flatMap((claim) => {
      const measured = used?.get(keyOf(claim));
      return measured ? [[keyOf(claim), roomOf(measured, sizeOf(claim))]] : [];
    }),
  );
}

async function system({ observer, rights }: Asked) {
  demand(rights.maySeeSystem, 'see addons and updates');
  const [reports, addons, rollout] = await Promise.all([
    observer.reports(),
    observer.addons(),
    observer.rollout(),
  ]);
  return describeSystem(reports, addons, rollout);
}

async function graphs(asked: Asked) {
  const { context, observer, rights, query } = asked;
  const hours = graphHours.find((one) => String(one) === query.get('hours'));
  if (hours === undefined) throw new ApiError('BadRequest', `hours must be one of ${graphHours.join(', ')}.`);
  if (query.has('name')) {
    const found = findApplication(asked);
    demand(rights.mayList(podMetrics, found.namespace), 'see the load of these pods');
    return await applicationGraphs(observer, found, hours);
  }
  demand(rights.mayList(nodeMetrics), 'see the load of the machines');
  if (hours > 1) return await machineGraphs(observer, hours);
  return recentGraphs(await observer.histories(), context.clock.wallNow() / 1000);
}

function demand(isAllowed: boolean, action: string): void {
  if (!isAllowed) throw new ApiError('Forbidden', `You have no right to ${action}.`);
}
