import type { DashboardLinks } from '../../admin/dashboard.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { isRevokedColleague, type TeamOperator } from '../../config/team.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { readMachineLoad } from '../../kubernetes/node/stats/machine-load.ts';
import { openAddonPort } from '../addons/https/open-port.ts';
import type { AddonPort } from '../addons/https/port.ts';
import { exportAuthority } from '../certificates/start.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { readBindings, readPublishedAddress } from '../site-copy/stored-objects.ts';
import { linkUser } from './link-user.ts';
import { methods } from './methods.ts';
import { serveDashboard } from './serve.ts';
import { LoadHistory } from './site/load-history.ts';
import { Observer } from './site/observer.ts';
import { openViews } from './site/open-views.ts';
import { type Grant, Tokens } from './tokens.ts';

export { rights } from './rights.ts';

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
  const { config, store, client, clock } = context;
  const load = new LoadHistory(() => readMachineLoad(config().dataDirectory), context);
  const observer = new Observer(context, load);
  const links = new Tokens(clock);
  const handle = serveDashboard({
    links,
    sessions: new Tokens(clock),
    sessionMilliseconds: () => addonSettings(config(), 'dashboard').sessionHours * 3_600_000,
    hasQuorum: () => context.serving.obstacle === null,
    views: openViews(context, observer),
    readFiles: async () => (await import('./page-files.ts')).files,
    log: context.log,
  });
  const { port, problems, stop } = openAddonPort('dashboard', context, handle);
  const issue = async (grant: Grant) => {
    const { hasNone } = await observer.rightsOf(grant.user);
    return { ...(await issueLinks(context, port, links, grant)), ...(hasNone && { hasNoRights: true }) };
  };
  return {
    issue,
    waitsFor: () => (port.open === null && port.problem === null ? starting : null),
    problems,
    details: () => ['to open it: trivet dashboard'],
    methods: methods.serve({
      'certificates.ca': () => exportAuthority(client),
      'dashboard.links': async (params, call) => {
        const bindings = params.user === undefined ? [] : await readBindings(store);
        const user = linkUser(params, call, bindings, config().team.colleagues);
        const isCaller = ({ key, role }: TeamOperator) => key === call.key && role === call.role;
        const isInTeam = () =>
          !isRevokedColleague(config().team, user.name) &&
          (call.key === undefined || config().team.operators.some(isCaller));
        return await issue({ user, credential: null, isInTeam });
      },
    }),
    pages: {
      dashboard: async (name) =>
        jsonAnswer(200, name === 'history' ? load.samples() : await observer.ownStatus()),
    },
    stop,
  };
}

async function issueLinks(
  { config, store, members, credentials, nodeName }: ComponentContext,
  { open, problem }: AddonPort,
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
