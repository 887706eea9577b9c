/** Takes the place of `kubernetes/node/start-node.ts`. It runs the node's pods as models. */
import { timeOf } from '../../../../base/clock.ts';
import { askHelper, type HelperRequest } from '../../../../base/helper.ts';
import { messageOf } from '../../../../base/message-of.ts';
import { hasEnded } from '../../../../components/problems/application-problems.ts';
import type { Pod } from '../../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { openInformers } from '../../../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../../../../kubernetes/client/open-context.ts';
import { recordOf } from '../../../../kubernetes/controllers/volumes/replicated-class.ts';
import { networkPolicies } from '../../../../kubernetes/network/policies/observe-policies.ts';
import { cri } from '../../../../kubernetes/node/engine/cri-messages.ts';
import { podUidLabel } from '../../../../kubernetes/node/pods/labels.ts';
import type { NodeOptions } from '../../../../kubernetes/node/start-node.ts';
import { awaitPredecessors } from '../../../../kubernetes/node/volumes/await-predecessors.ts';
import { keepLocalVolumes } from '../../../../kubernetes/node/volumes/keep-local-volumes.ts';
import { provideLocalDirectory } from '../../../../kubernetes/node/volumes/local-directory.ts';
import { VolumeDrivers } from '../../../../kubernetes/node/volumes/volume-driver.ts';
import { dateNow } from '../host/time.ts';
import { areConnected } from '../world/socket.ts';
import { isWarmingUp, startContainer, stateOf } from './application.ts';
import { bindVolume, podDirectory, podsDirectory, publishVolume, releasePod } from './helper.ts';
import { imageOf, isReportedReady, type PodState, statusOf } from './pod-status.ts';
import type { Run } from './site.ts';
import { type Container, type Machine, thisMachine } from './site.ts';

const directories = { pods: podsDirectory, logs: '/var/log/pods', kubelet: '/var/lib/kubelet' };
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
  const firstPods = Promise.withResolvers<void>();
  const policies = site.plan.hazard === 'definition' ? informers.of(networkPolicies) : null;
  void site.every(1, () => {
    if (!pods.hasSynced() || policies?.hasSynced() === false || ending.signal.aborted) return;
    for (const container of machine.containers.values())
      container.isBlocked = !!policies?.lister.all().length;
    runner.step(pods.lister.all());
    if (machine.containers.size > 0) firstPods.resolve();
  });
  return {
    network: Promise.resolve({
      // The models have no firewall.
      tables: { keep: () => async () => {} },
      nodeName: name,
      informers,
      ask,
    }),
    isResuming: machine.containers.size === 0 && !!machine.disk.find('/var/lib/kubelet/pods')?.entries?.size,
    firstPods: firstPods.promise,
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
    localPods: () => ({ engine: engineOf(machine), directories, nowMilliseconds: clock.wallNow }),
    freezer: freezerOf(machine),
    stopPods: (holdMilliseconds: number) => runner.stopAll(holdMilliseconds),
    stop: async () => {
      ending.abort();
      if (!machine.isShuttingDown) return;
      machine.containers.clear();
      await runner.drivers.shutDown();
    },
  };
}

/** Copies ask the engine which pods run. Containers have no logs, and run no commands. */
function engineOf({ containers }: Machine) {
  const listPodSandbox = async () => ({
    items: [...containers].map(([uid, { startedAt }]) => ({
      id: `${uid} ${startedAt}`,
      state: cri.sandboxState.ready,
      labels: { [podUidLabel]: uid },
    })),
  });
  return { listPodSandbox, listContainers: async () => ({ containers: [] }) };
}

function freezerOf({ containers, world }: Machine) {
  const whileFrozen = async (pods: readonly Pod[], seconds: number, work: () => Promise<unknown>) => {
    const frozen = pods.flatMap(({ metadata }) => containers.get(metadata?.uid ?? '') ?? []);
    const limit = world.now + seconds * 1000;
    for (const container of frozen) container.isFrozen = true;
    try {
      return { result: await work(), hasHeld: world.now < limit };
    } finally {
      for (const container of frozen) container.isFrozen = false;
    }
  };
  return { whileFrozen };
}

class PodRunner {
  readonly drivers = new VolumeDrivers();
  readonly #machine = thisMachine();
  readonly #client: ApiClient;
  /** The UIDs of the pods whose last step has not ended. */
  readonly #busy = new Set<string>();
  #pods = new Map<string, Pod>();
  #heldUntil = 0;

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

  /** Ends the containers before a planned restart. They start again if that does not come. */
  async stopAll(holdMilliseconds: number): Promise<void> {
    const { site, containers } = this.#machine;
    this.#heldUntil = Infinity;
    site.pace.slowDown(10);
    if (containers.size > 0) await site.sleep(site.world.between(0, 1));
    containers.clear();
    this.#heldUntil = site.world.now + holdMilliseconds;
  }

  async #follow(uid: string, pod: Pod): Promise<void> {
    const { containers, site, runs } = this.#machine;
    const ref = { ...resources.pods, namespace: 'default', name: pod.metadata?.name ?? '' };
    const run = runs.get(uid) ?? { address: this.#newAddress(), startedAt: null };
    runs.set(uid, run);
    const report = async (state: PodState): Promise<void> => {
      this.#changed(pod);
      const body = { metadata: { uid }, status: statusOf(pod, state, run) };
      await this.#client.patch({ ...ref, subresource: 'status' }, { kind: 'merge', body });
    };
    if (pod.metadata?.deletionTimestamp) {
      await site.sleep(site.world.between(0, 2));
      releasePod(this.#machine, uid);
      if (run.startedAt !== null && !hasEnded(pod) && pod.status?.message !== 'crashing')
        await report('stopped');
      await this.#client.remove(ref, { uid, graceSeconds: 0 });
      return this.#changed(pod);
    }
    if (hasEnded(pod)) return releasePod(this.#machine, uid);
    const container = containers.get(uid);
    const present = container === undefined ? 'waiting' : stateOf(site, container);
    if (present === 'starting' || (container && isWarmingUp(site, container))) site.pace.skipGently();
    // The readiness probe begins only after the startup probe.
    const state = pod.status?.message === 'starting' && present === 'ready' ? 'unready' : present;
    if ((pod.status?.message ?? 'waiting') !== state || isReportedReady(pod) !== (state === 'ready'))
      await report(state);
    if (container === undefined) return await this.#start(uid, pod, run);
    container.isServing = state === 'ready';
    if (!container.isServing) return;
    this.#machine.contacts()?.accepted.add(run.address);
    if (container.program === 'web') site.served.add(container.version);
  }

  #newAddress(): string {
    const { name, runs } = this.#machine;
    return `10.${name.slice(1)}.${runs.size >> 8}.${runs.size & 255}`;
  }

  async #start(uid: string, pod: Pod, run: Run): Promise<void> {
    const { site } = this.#machine;
    const [program, tag] = imageOf(pod).split(':') as [Container['program'], string];
    const hasClaim = pod.spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim);
    const mount = hasClaim ? await this.#openClaim(uid) : { volume: null, directory: null };
    if (this.#machine.isShuttingDown || site.world.now < this.#heldUntil) return;
    run.startedAt = timeOf(dateNow());
    startContainer(this.#machine, uid, {
      program,
      version: site.publisher.version(tag),
      startedAt: site.pace.now(),
      address: run.address,
      work: 'due',
      ...mount,
    });
    this.#changed(pod);
  }

  async #openClaim(uid: string): Promise<Pick<Container, 'volume' | 'directory'>> {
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
    if (recordOf(volume) === null) {
      publishVolume(this.#machine, uid, name);
      const context = { podsDirectory, api: this.#client, ask, warn };
      return { volume: name, directory: await provideLocalDirectory(context, volume) };
    }
    const directory = await this.drivers.open(volume, uid);
    bindVolume(this.#machine, uid, name, directory);
    this.drivers.close(name, uid);
    return { volume: name, directory };
  }

  #changed(pod: Pod): void {
    if (!imageOf(pod).startsWith('report')) this.#machine.site.pace.slowDown(3);
  }
}
