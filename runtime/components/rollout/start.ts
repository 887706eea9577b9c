import type { ValidParams } from '../../admin/methods.ts';
import type { RolloutAnswer } from '../../admin/protocol.ts';
import { AdminRefusal } from '../../admin/server.ts';
import type { RestartAnswer } from '../../admin/updates.ts';
import { timeoutSignal } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import type { ImageFacts } from '../../machine/updates/device.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { fleetSiteOf } from '../fleet/declaration.ts';
import type { RolloutMember } from '../nodes/rollout-cluster.ts';
import type { SourceFacts } from '../nodes/system-facts.ts';
import { findOnlyCopies } from '../storage/incomplete-volumes.ts';
import { rolloutCalls } from './calls.ts';
import { followCountedHealth } from './counted-health.ts';
import type { UpdatedMachine } from './machine.ts';
import { methods } from './methods.ts';
import { findLoss, type RolloutRules } from './observation.ts';
import { startOwnMachine } from './own-machine.ts';
import { planRestart } from './plan-restart.ts';
import { realMachine } from './real-machine.ts';
import { readProblems, retryVersions, serveRollout } from './requests.ts';
import { machineOf, type RolloutSettings, runRollout } from './run-rollout.ts';
import { serveCopy, serveSharedUpdate } from './shared-update.ts';
import { wholeUrl } from './source-credentials.ts';
import { changeStored } from './stored-state.ts';
import { Upload } from './upload.ts';

const userAgent = 'trivet-updates/1';
const minuteMilliseconds = 60_000;

interface RestartSite {
  readonly client: ApiClient;
  readonly node: string;
  readonly members: readonly RolloutMember[];
  readonly rules: RolloutRules;
}

export function start(context: ComponentContext): RunningComponent {
  return startRollout(
    context,
    realMachine(context, clientAs({ server: context.server, userAgent }, masterUser)),
  );
}

export function startRollout(context: ComponentContext, machine: UpdatedMachine): RunningComponent {
  const { server, config, members, nodeName, clock, log } = context;
  const { image, directory, readSource } = machine;
  const client = clientAs({ server, userAgent }, masterUser);
  const source = sourceOf(image);
  const startedAtMilliseconds = clock.now();
  const site = (): RestartSite => {
    const [cluster, node] = [members.cluster(), nodeName()];
    if (cluster === null || node === null) throw new Error('The cluster has no leader: try again.');
    return { client, node, members: cluster.members, rules: settingsOf(config()).rules };
  };
  const own = startOwnMachine({
    client,
    clock,
    log,
    nodeName,
    machine,
    source,
    isWitness: config().node.witness,
    findLoss: async () => findLoss(await readMachines(client, site().members), site().node),
  });
  const upload = new Upload({ client, image, directory, publish: own.publish });
  const ownUrl = async (): Promise<string> => source?.url ?? '';
  const askUrl = (node: string): Promise<string> =>
    node === nodeName()
      ? ownUrl()
      : rolloutCalls.send(context, node, 'updates.source', {}, timeoutSignal(minuteMilliseconds));
  return {
    calls: rolloutCalls.serve({ 'updates.source': ownUrl }),
    lead: (term, tracked) =>
      void runRollout(term, {
        cluster: members.cluster,
        health: followCountedHealth(context, term),
        startedAtMilliseconds,
        settings: () => settingsOf(config()),
        client: clientAs({ server: tracked, userAgent }, masterUser),
        read: async (published, { roots, indexNumber }) => {
          const nodes = term.informers.of(resources.nodes).lister.all();
          const url = published.hasCredentials ? await wholeUrl(published, nodes, askUrl) : published.url;
          return await readSource({
            url,
            channel: published.channel,
            firstRoot: published.root,
            knownRoots: roots,
            indexNumber,
          });
        },
      }),
    methods: methods.serve({
      'update.rollout': (params) => answer(client, params),
      'update.restart': (params) => refusing(() => serveRestart(site(), params)),
      'update.begin': (params) => refusing(() => upload.begin(params)),
      'update.piece': (params) => refusing(() => upload.piece(params)),
      'update.offer': (params) => refusing(() => upload.offer(params)),
    }),
    clusterProblems: async () => (image === null ? [] : await readProblems(client)),
    pages: {
      updates: (name, query) =>
        serveCopy(machine, own.askedCopy(), name, query) ?? serveSharedUpdate(directory, name, query),
    },
    stop: own.stop,
  };
}

/** Answers an operator's request about the updates of the cluster. Rejects with `AdminRefusal`. */
async function answer(client: ApiClient, params: ValidParams<'update.rollout'>): Promise<RolloutAnswer> {
  return await serveRollout(client, params).catch((error: unknown) => {
    throw new AdminRefusal('unavailable', `The state of the updates is not available: ${messageOf(error)}`);
  });
}

async function refusing<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof AdminRefusal ? error : new AdminRefusal('notPossible', messageOf(error));
  }
}

function sourceOf(image: ImageFacts | null): SourceFacts | null {
  if (image?.updateSource === undefined || image.updateRoot === undefined) return null;
  return { url: image.updateSource, channel: image.updateChannel ?? 'stable', root: image.updateRoot };
}

function settingsOf({ updates, addons }: LiveConfig): RolloutSettings {
  const { automatic, windows, timeZone, drainMinutes, strict, settleMinutes } = updates;
  return {
    automatic,
    hasAddresses: !!(addons.ingress?.enabled || addons['load-balancer']?.enabled),
    site: fleetSiteOf({ addons }),
    windows,
    timeZone,
    rules: {
      drainMilliseconds: drainMinutes * minuteMilliseconds,
      isStrict: strict,
      settleMilliseconds: settleMinutes * minuteMilliseconds,
    },
  };
}

/** Rejects with an `ApiError` if the API does not answer. */
export async function serveRestart(
  { client, node, members, rules }: RestartSite,
  request: ValidParams<'update.restart'>,
): Promise<RestartAnswer> {
  const { machines, onlyCopies } = await readMachines(client, members);
  const name = machines.find((one) => one.name === node)?.system?.name ?? '';
  if (request.retry) await retryVersions(client, { name, version: request.version });
  const seen = { ...request, node, machines, rules, onlyCopies };
  let answer: RestartAnswer = { kind: 'now' };
  await changeStored(client, (stored) => {
    const { state, ...planned } = planRestart({ ...seen, ...stored });
    answer = planned;
    return state ? { state, text: planned.kind === 'wait' ? planned.text : stored.text } : {};
  });
  return answer;
}

/** Reads what `findLoss` needs, on any node. */
async function readMachines(client: ApiClient, members: readonly RolloutMember[]) {
  const nodes = await client.list({ ...resources.nodes, namespace: '' });
  const volumes = await client.list({ ...resources.persistentVolumes, namespace: '' });
  const machines = members.map((member) =>
    machineOf(member, nodes.items.find(({ metadata }) => metadata.name === member.name) ?? null),
  );
  return { machines, onlyCopies: findOnlyCopies(volumes.items, members) };
}
