/** Carries out a request whose signer has the right to it. */
import { asOperator } from '../../../admin/as-operator.ts';
import type { AdminClient } from '../../../admin/client.ts';
import { usualOpenMinutes } from '../../../admin/remote-access.ts';
import { collectParts, packBundle } from '../../../admin/support-bundle.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import { within } from '../../../base/within.ts';
import { faultsOf } from '../../../cluster/backup/manifest.ts';
import type {
  DeploymentSpec,
  StatefulSetSpec,
} from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import { clientAs, masterUser } from '../../../kubernetes/client/open-context.ts';
import type { Server } from '../../component.ts';
import type { FirstStart } from '../first-start/first-start.ts';
import type { SiteRequest } from '../format/orders.ts';
import type { Outcome } from '../format/report.ts';
import { maxAnswerCharacters, type Parameters } from '../format/requests.ts';
import { type Api, findTarget, type Shown } from './find-objects.ts';
import { readLog } from './read-log.ts';
import { readSecret } from './read-secret.ts';
import { describeObject, getObjects } from './show-objects.ts';

export interface ActionServices {
  readonly socket: string;
  readonly server: Server;
  readonly hasQuorum: () => boolean;
  /** Returns null unless the site is blank. */
  readonly firstStart?: () => FirstStart | null;
}

/** All readers of reports see `text`. Only the asker gets `output` and `archive`. */
export interface Result extends Pick<Outcome, 'state' | 'text'> {
  readonly output?: string;
  readonly archive?: string;
}

interface Order extends SiteRequest {
  readonly by: string;
  readonly site: string;
  readonly time: number;
}

type ApiAction = (api: Api, parameters: Parameters) => Promise<Shown>;

const apiActions = new Map<string, ApiAction>([
  ['logs', readLog],
  ['get', getObjects],
  ['describe', describeObject],
  ['secret', readSecret],
  ['restart-workload', restartWorkload],
]);
const apiMilliseconds = 60_000;

/** Rejects with a message for the operator. */
export function runAction(services: ActionServices, order: Order): Promise<Result> {
  const action = apiActions.get(order.action);
  if (action !== undefined) return askApi(services, order, action);
  if (order.action === 'restore' || order.action === 'start-empty') return endHold(services, order);
  const caller = { socket: services.socket, operator: `${order.by} (fleet request ${order.number})` };
  return asOperator(caller, (agent) => askAgent(agent, order));
}

async function endHold(services: ActionServices, order: Order): Promise<Result> {
  const { action, password = '', force, parameters } = order;
  const blank = services.firstStart?.();
  if (!blank) throw new Error('The site has started its application, so nothing was changed.');
  const done =
    action === 'restore'
      ? blank.order({ password, force, id: parameters?.backup ?? '' })
      : blank.startEmpty();
  return { state: 'done', text: await done };
}

async function askApi(services: ActionServices, order: Order, action: ApiAction): Promise<Result> {
  const advice = `trivet fleet request ${order.site} support-bundle`;
  if (!services.hasQuorum()) throw new Error(`The machine reaches no quorum. Find out why: ${advice}`);
  const { server } = services;
  const client = clientAs({ server, userAgent: 'trivet-fleet-request/1' }, masterUser);
  const api = { server, client, time: order.time, signal: timeoutSignal(apiMilliseconds) };
  const shown = await within(apiMilliseconds, action(api, order.parameters ?? {}));
  if (shown === null) throw new Error(`The site’s API has not answered in time. Find out why: ${advice}`);
  const { output, text } = shown;
  return output.length > maxAnswerCharacters
    ? {
        state: 'done',
        output: output.slice(0, maxAnswerCharacters),
        text: 'The answer is cut: ask for less.',
      }
    : { state: 'done', output, text };
}

async function askAgent(agent: AdminClient, order: Order): Promise<Result> {
  const { action, force, site } = order;
  const { version = '', list = 'image', minutes = usualOpenMinutes } = order.parameters ?? {};
  const done = (text: string): Result => ({ state: 'done', text });
  switch (action) {
    case 'support-bundle': {
      const packed = packBundle(
        `support-${site}-${order.number}`,
        await collectParts(agent),
        order.time / 1_000,
      );
      return {
        ...done(`Fetch it with: trivet fleet bundle ${site}`),
        archive: Buffer.from(packed).toString('base64'),
      };
    }
    case 'restart': {
      const { name } = await agent.request(
        'system.power',
        { action: 'reboot', force },
        { timeoutMilliseconds: 0 },
      );
      return { state: 'running', text: `${name} is restarting.` };
    }
    case 'backup': {
      const { id, manifest } = await agent.request('backups.run', {}, { timeoutMilliseconds: 0 });
      const [fault] = faultsOf(manifest);
      if (fault !== undefined) throw new Error(`The backup ${id} is incomplete: ${fault}.`);
      return done(`The backup ${id} is complete.`);
    }
    case 'update': {
      const {
        sources,
        offered,
        begun = [],
      } = await agent.request('update.rollout', { action: 'now', retry: force });
      if (begun.length > 0) return done(`The release of ${begun.join(' and ')} begins now.`);
      if (sources.length === 0 && !offered)
        throw new Error('The site has no source of updates: its recipe must name one (docs/updates.md).');
      return done('The site looks for a new version, and installs it without waiting for a window.');
    }
    case 'pin':
      await agent.request('update.rollout', { action, version });
      return done(`The site installs no version above ${version}.`);
    case 'unpin':
      await agent.request('update.rollout', { action });
      return done('The site is no longer pinned.');
    case 'rollback': {
      const { origin } = await agent.request('update.release', { action, list, force }).catch((error) => {
        // The agent advises commands that need the site's network.
        throw new Error(messageOf(error).replaceAll('"trivet update ', `"trivet fleet request ${site} `));
      });
      return done(`The site is undoing the release of ${origin}.`);
    }
    case 'open':
      return done((await agent.request('remote-access.open', { minutes })).text);
    case 'close':
      return done((await agent.request('remote-access.close')).text);
    default:
      throw new Error('The machine’s version lacks this request: update the site.');
  }
}

/** Answers `trivet fleet restart` in the way of `kubectl rollout restart`. */
async function restartWorkload(api: Api, parameters: Parameters): Promise<Shown> {
  const target = await findTarget(api, parameters);
  const { kind, name } = target;
  if (name === '' || !['Deployment', 'StatefulSet', 'DaemonSet', 'Pod'].includes(kind))
    throw new Error(
      'Name a Deployment, a StatefulSet, a DaemonSet or one of their pods, such as deploy/till.',
    );
  const object = await api.client.get<{ spec?: Partial<DeploymentSpec & StatefulSetSpec> }>(target);
  if (kind === 'Pod') {
    const { ownerReferences = [], uid = '' } = object.metadata;
    if (!ownerReferences.some((owner) => owner.controller && owner.kind !== 'Job'))
      throw new Error(`The pod ${name} is not restarted, because no workload would replace it.`);
    await api.client.remove(target, { uid });
    return { output: '', text: `The pod ${name} is being replaced.` };
  }
  if (object.spec?.paused || object.spec?.updateStrategy?.type === 'OnDelete')
    throw new Error(
      `The ${kind} ${name} is paused, or has the strategy OnDelete: restart each pod/NAME instead.`,
    );
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(api.time).toISOString() };
  await api.client.patch(target, {
    kind: 'merge',
    body: { spec: { template: { metadata: { annotations } } } },
  });
  return { output: '', text: `The ${kind} ${name} is replacing its pods.` };
}
