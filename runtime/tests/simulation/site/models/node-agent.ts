/** Takes the place of `kubernetes/node/start-node.ts`. It runs the node's pods as models. */
import { askHelper, type HelperRequest } from '../../../../base/helper.ts';
import { messageOf } from '../../../../base/message-of.ts';
import { hasEnded } from '../../../../components/problems/application-problems.ts';
import type { Pod } from '../../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { openInformers } from '../../../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../../../../kubernetes/client/open-context.ts';
import { networkPolicies } from '../../../../kubernetes/network/policies/observe-policies.ts';
import type { NodeOptions } from '../../../../kubernetes/node/start-node.ts';
import { awaitPredecessors } from '../../../../kubernetes/node/volumes/await-predecessors.ts';
import { keepLocalVolumes } from '../../../../kubernetes/node/volumes/keep-local-volumes.ts';
import { provideLocalDirectory } from '../../../../kubernetes/node/volumes/local-directory.ts';
import { VolumeDrivers } from '../../../../kubernetes/node/volumes/volume-driver.ts';
import { areConnected } from '../world/socket.ts';
import { type ContainerState, isWarmingUp, startContainer, stateOf } from './application.ts';
import { bindVolume, podDirectory, publishVolume, releasePod } from './helper.ts';
import { type Container, thisMachine } from './site.ts';

const podsDirectory = '/var/lib/trivet/pods';
const ask = (request: HelperRequest) => askHelper(request);

export function startNode({ server, clock, log }: NodeOptions) {
  const machine = thisMachine();
  const { name, site } = machine;
  const ending = new AbortController();
  const client = clientAs({ server, userAgent: 'kubelet' }, masterUser);
  const informers = openInformers({ client, clock, log, random: site.world.random, signal: ending.signal });
  const pods = informers.of(resources.pods, { fieldSelector: `spec.nodeName=${name}` });
  keepLocalVolumes({
    volumes: client,
    api: client,
    nodeName: name,
    podsDirectory,
    ask,
    clock,
    log,
    signal: ending.signal,
  });
  const runner = new PodRunner(client);
  const policies = site.plan.hazard === 'definition' ? informers.of(networkPolicies) : null;
  void site.every(1, () => {
    if (!pods.hasSynced() || policies?.hasSynced() === false || ending.signal.aborted) return;
    for (const container of machine.containers.values())
      container.isBlocked = !!policies?.lister.all().length;
    runner.step(pods.lister.all());
  });
  return {
    network: Promise.resolve({
      // The models have no firewall.
      tables: { keep: () => async () => {} },
      nodeName: name,
      informers,
      ask,
    }),
    volumeDrivers: runner.drivers,
    engineVersion: () => 'model://1',
    problem: () => '',
    problems: () => [],
    isRunning: (other: string) =>
      areConnected(
        machine,
        site.machines.find((one) => one.name === other),
      ),
    devices: () => ({}),
    use: () => null,
    stats: () => null,
    localPods: () => null,
    stopPods: async () => {},
    stop: async () => {
      ending.abort();
      if (!machine.isShuttingDown) return;
      machine.containers.clear();
      await runner.drivers.shutDown();
    },
  };
}

class PodRunner {
  readonly drivers = new VolumeDrivers();
  readonly #machine = thisMachine();
  readonly #client: ApiClient;
  /** The UIDs of the pods whose last step has not ended. */
  readonly #busy = new Set<string>();
  #pods = new Map<string, Pod>();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  step(pods: readonly Pod[]): void {
    const { containers, disk, site, name } = this.#machine;
    const byUid = new Map(pods.map((pod) => [pod.metadata?.uid ?? '', pod]));
    this.#pods = byUid;
    for (const uid of [...containers.keys(), ...(disk.find('/var/lib/kubelet/pods')?.entries?.keys() ?? [])])
      if (!byUid.has(uid)) releasePod(this.#machine, uid);
    for (const [uid, pod] of byUid) {
      if (this.#busy.has(uid)) continue;
      this.#busy.add(uid);
      void this.#follow(uid, pod)
        .catch((error: unknown) => site.journal.log(`  ${name}: ${pod.metadata?.name}: ${messageOf(error)}`))
        .finally(() => this.#busy.delete(uid));
    }
  }

  async #follow(uid: string, pod: Pod): Promise<void> {
    const { containers, site } = this.#machine;
    const ref = { ...resources.pods, namespace: 'default', name: pod.metadata?.name ?? '' };
    if (pod.metadata?.deletionTimestamp) {
      await site.sleep(site.world.between(0, 2));
      releasePod(this.#machine, uid);
      await this.#client.remove(ref, { uid, graceSeconds: 0 });
      return this.#changed(pod);
    }
    if (hasEnded(pod)) return releasePod(this.#machine, uid);
    const container = containers.get(uid);
    const present = container === undefined ? 'waiting' : stateOf(site, container);
    if (present === 'starting' || (container && isWarmingUp(site, container))) site.pace.skipGently();
    if (present === 'ready' && container?.program === 'web') site.served.add(container.version);
    // The readiness probe begins only after the startup probe.
    const state = pod.status?.message === 'starting' && present === 'ready' ? 'unready' : present;
    const isReady =
      pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
    if ((pod.status?.message ?? 'waiting') !== state || isReady !== (state === 'ready')) {
      this.#changed(pod);
      const body = { metadata: { uid }, status: statusOf(pod, state) };
      await this.#client.patch({ ...ref, subresource: 'status' }, { kind: 'merge', body });
    }
    if (container === undefined) await this.#start(uid, pod);
  }

  async #start(uid: string, pod: Pod): Promise<void> {
    const { site } = this.#machine;
    const [program, tag] = imageOf(pod).split(':') as [Container['program'], string];
    const volume = program === 'database' ? await this.#openClaim(uid) : null;
    if (this.#machine.isShuttingDown) return;
    startContainer(this.#machine, uid, {
      program,
      version: site.publisher.version(tag),
      startedAt: site.pace.now(),
      volume,
    });
    this.#changed(pod);
  }

  async #openClaim(uid: string): Promise<string> {
    const claim = await this.#client.get({
      ...resources.persistentVolumeClaims,
      namespace: 'default',
      name: 'data',
    });
    const name = claim.spec?.volumeName;
    if (!name) throw new Error('the claim is not bound yet');
    const volume = await this.#client.get({ ...resources.persistentVolumes, namespace: '', name });
    const warn = (text: string) => this.#machine.site.journal.log(text);
    const neighbours = {
      findPod: (other: string) => this.#pods.get(other) ?? null,
      isRunning: async (other: string) => this.#machine.containers.has(other),
    };
    await awaitPredecessors(neighbours, { published: podDirectory(uid) }, volume);
    if (claim.spec?.storageClassName === 'local') {
      publishVolume(this.#machine, uid, name);
      return await provideLocalDirectory({ podsDirectory, api: this.#client, ask, warn }, volume);
    }
    await this.drivers.open(volume, uid);
    bindVolume(this.#machine, uid, name);
    this.drivers.close(name, uid);
    return name;
  }

  #changed(pod: Pod): void {
    if (!imageOf(pod).startsWith('report')) this.#machine.site.pace.slowDown(3);
  }
}

const containerStatuses = {
  waiting: { state: { waiting: { reason: 'ContainerCreating' } } },
  starting: { started: false, state: { running: {} } },
  ready: { started: true, state: { running: {} } },
  unready: { started: true, state: { running: {} } },
  crashing: {
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3 } },
  },
  succeeded: { state: { terminated: { exitCode: 0 } } },
};

function statusOf(pod: Pod, state: ContainerState | 'waiting'): object {
  const ready = state === 'ready';
  return {
    message: state,
    phase: state === 'succeeded' ? 'Succeeded' : 'Running',
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
    containerStatuses: [
      { name: 'main', image: imageOf(pod), imageID: '', restartCount: 0, ready, ...containerStatuses[state] },
    ],
  };
}

function imageOf({ spec }: Pod): string {
  return spec?.containers?.[0]?.image ?? '';
}
