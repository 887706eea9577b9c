/** Starts the addon `dashboard`. Every node serves the page by itself. */
import { isIP } from 'node:net';
import path from 'node:path';
import type { DashboardLinks } from '../../admin/dashboard.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { JobThread } from '../../base/threads/job-thread.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import { CopyFiles } from '../../kubernetes/node/local-copy/copy-files.ts';
import { readMachineLoad } from '../../kubernetes/node/stats/machine-load.ts';
import { parseEndpoint } from '../../peers/address-book.ts';
import type * as signing from '../certificates/signing.ts';
import { exportAuthority, isClockSet } from '../certificates/start.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { isCopyWanted } from '../containers/start.ts';
import { CertificateSource } from './certificate.ts';
import { linkUser } from './link-user.ts';
import { PagePort } from './port.ts';
import { serveDashboard } from './serve.ts';
import { LoadHistory } from './site/load-history.ts';
import { Observer } from './site/observer.ts';
import { openViews } from './site/open-views.ts';
import { readBindings, readPublishedAddress } from './site/stored-objects.ts';
import { type Grant, Tokens } from './tokens.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly dashboard: Dashboard;
  }
}

export interface Dashboard extends RunningComponent {
  /** Rejects with `AdminRefusal`. */
  readonly issue: (grant: Grant) => Promise<DashboardLinks>;
}

const linkSeconds = 300;
const starting = 'The dashboard waits for its certificate: try again in a few seconds.';

export function start(context: ComponentContext): Dashboard {
  const { config, store, clock } = context;
  const client = clientAs({ server: context.server, userAgent: 'trivet-dashboard/1' }, masterUser);
  const load = new LoadHistory(() => readMachineLoad(config().dataDirectory), context);
  const observer = new Observer(context, client, load);
  const links = new Tokens(clock);
  const { source, close } = openCertificate(context, client);
  const handle = serveDashboard({
    links,
    sessions: new Tokens(clock),
    sessionMilliseconds: () => addonSettings(config(), 'dashboard').sessionHours * 3_600_000,
    hasQuorum: () => context.serving.obstacle === null,
    views: openViews(context, observer),
    readFiles: async () => (await import('./page-files.ts')).files,
    log: context.log,
  });
  const port = new PagePort(context, source, handle);
  const closed = Promise.withResolvers<void>();
  void port.run().finally(closed.resolve);
  const issue = (grant: Grant) => issueLinks(context, port, links, grant);
  return {
    issue,
    onConfig: () => port.wake(),
    waitsFor: () => (port.open === null && port.problem === null ? starting : null),
    warnings: () => [port.problem ?? [], source.problems].flat(),
    details: () => ['to open it: trivet dashboard'],
    methods: {
      'certificates.ca': () => exportAuthority(client),
      'dashboard.links': async (params, { operator }) => {
        const bindings = params.user === undefined ? [] : await readBindings(store);
        return await issue({ user: linkUser(params, operator, bindings), credential: null });
      },
    },
    pages: {
      dashboard: async (name) =>
        jsonAnswer(200, name === 'history' ? load.samples() : await observer.ownStatus()),
    },
    stop: async (reason) => {
      await closed.promise;
      await close(reason === 'disabled');
    },
  };
}

async function issueLinks(
  { config, store, members, credentials, nodeName }: ComponentContext,
  { open, problem }: PagePort,
  links: Tokens,
  grant: Grant,
): Promise<DashboardLinks> {
  const node = nodeName();
  if (open === null || node === null) throw new AdminRefusal('unavailable', problem ?? starting);
  const { api, cluster } = config();
  const own = members.member(credentials().nodeId)?.addresses[0] ?? `${node}.local`;
  const token = () => links.add(grant, linkSeconds * 1000);
  return {
    node,
    user: grant.user.name,
    published: await readPublishedAddress(store, node),
    tokens: [token(), token()],
    expiresInSeconds: linkSeconds,
    host: ['::', '0.0.0.0'].includes(api.address) ? own : api.address,
    port: open.port,
    floating: cluster.address ?? '',
    fingerprint: open.certificate.fingerprint,
    issuer: open.certificate.issuer,
  };
}

function openCertificate(context: ComponentContext, client: ReturnType<typeof clientAs>) {
  const { config, credentials, members, clock } = context;
  const { clusterId, privateKey } = credentials();
  const files = new CopyFiles(path.join(config().dataDirectory, 'dashboard'), `${clusterId} ${privateKey}`);
  const thread = new JobThread<typeof signing>({
    title: 'the thread that signs the dashboard’s certificate',
    start: () => context.startThread('siteCertificates'),
    restMilliseconds: 5_000,
  });
  const source = new CertificateSource({
    client,
    thread,
    files,
    clock,
    isClockSet,
    clusterName: config().cluster.name,
    hosts: () => hostsOf(context),
    secretName: () => addonSettings(config(), 'dashboard').tlsSecret,
    maySaveSecrets: () => isCopyWanted(config().localCopy, members.ownRole()) === true,
  });
  return { source, close: (isErased: boolean) => Promise.all([thread.close(), isErased && files.erase()]) };
}

async function hostsOf({
  config,
  store,
  members,
  credentials,
}: ComponentContext): Promise<readonly string[]> {
  const { api, cluster } = config();
  const { name = cluster.name, addresses = [] } = members.member(credentials().nodeId) ?? {};
  const published = parseEndpoint(await readPublishedAddress(store, name), 0)?.host ?? [];
  const floating = cluster.address === undefined ? [] : [cluster.address, `${cluster.name}.local`];
  const bound = ['::', '0.0.0.0'].includes(api.address) ? [] : api.address;
  const all = [name, `${name}.local`, published, floating, bound, api.names, addresses.slice(0, 20)].flat();
  return [...new Set(all)].filter((host) => (isIP(host) ? !host.includes('%') : /^[\w.-]+$/.test(host)));
}
