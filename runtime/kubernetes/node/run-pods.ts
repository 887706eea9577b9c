/**
 * Runs the pods that are assigned to this node. When a pod changes, in the API or in the container engine, a
 * worker observes its state, plans the next steps and carries them out. The worker repeats this until nothing
 * is left to do. (pkg/kubelet: syncLoop)
 */

import { availableParallelism } from 'node:os';
import path from 'node:path';
import type { Clock } from '../../base/clock.ts';
import type { AskHelper } from '../../base/helper.ts';
import { onRelease } from '../../base/kubernetes-release.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import type { Pod, Service } from '../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../api/schemas/generated/types/api-discovery-v1.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/machinery/informer.ts';
import type { Informers } from '../client/machinery/informers.ts';
import { openWorkQueue } from '../client/machinery/work-queue.ts';
import { resources } from '../client/object-ref.ts';
import { EarlierWorkloads } from './admission/earlier-workloads.ts';
import { PodAdmission } from './admission/pod-admission.ts';
import type { CsiGate } from './csi/gate.ts';
import type { GrantDevices } from './devices/device-grant.ts';
import type { CriClient } from './engine/cri-client.ts';
import { CriError } from './engine/cri-error.ts';
import { eventTeller } from './events.ts';
import { Drains } from './hooks/drains.ts';
import { ContainerEnds } from './hooks/end-containers.ts';
import { StartHooks } from './hooks/start-hooks.ts';
import { ImageCollector } from './images/collect-images.ts';
import { LastImages } from './images/last-images.ts';
import { Images, type PullSupport } from './images/provide-image.ts';
import { isFullForPods } from './images/until-disk-full.ts';
import { HeldPods } from './local-copy/held-pods.ts';
import type { LocalCopy } from './local-copy/local-copy.ts';
import { dropKept } from './logs/kept-logs.ts';
import { makeLogDirectory } from './logs/log-directory.ts';
import { linkLogs } from './logs/log-links.ts';
import type { LogLimits } from './logs/plan-rotation.ts';
import { rotateLogs } from './logs/rotate-logs.ts';
import type { PolicyGate } from './network/policy-gate.ts';
import type { ObservedPod } from './plan/observed.ts';
import { isFinal } from './plan/phase.ts';
import { planPod } from './plan/plan-pod.ts';
import { actOnPlan } from './pods/act-on-plan.ts';
import type { PodActorParts } from './pods/actor-parts.ts';
import { ExitCodes } from './pods/exit-codes.ts';
import { expireTokens } from './pods/expire-tokens.ts';
import { followEngine } from './pods/follow-engine.ts';
import { observePod } from './pods/observe-pod.ts';
import { pacer } from './pods/pace.ts';
import type { PodDirectories } from './pods/paths.ts';
import { openPodEngine } from './pods/pod-engine.ts';
import type { PodFreezer } from './pods/pod-freezer.ts';
import { StartProblems } from './pods/problems.ts';
import { PodTokens } from './pods/read-sources.ts';
import { podsWithFiles, removeLeftovers } from './pods/remove-leftovers.ts';
import { RunRecords } from './pods/run-records.ts';
import { Semaphore } from './pods/semaphore.ts';
import { ShimGroups } from './pods/shim-groups.ts';
import type { ShimPaths } from './pods/shim-wait.ts';
import { StartSources } from './pods/start-sources.ts';
import { stopPods } from './pods/stop-pods.ts';
import { removeFinishedContainers } from './pressure/finished-containers.ts';
import { guardNode } from './pressure/guard-node.ts';
import type { MachineState } from './pressure/machine-state.ts';
import { MemoryCeilings } from './pressure/memory-ceilings.ts';
import { readNodeState } from './pressure/node-state.ts';
import { PodEnds } from './pressure/pod-ends.ts';
import type { UseReports } from './pressure/resource-use.ts';
import { Probes } from './probes/run-probes.ts';
import type { EngineGuard } from './repair/engine-guard.ts';
import { PodSizes } from './resize/pod-sizes.ts';
import { PodRecords, type StatsSources } from './stats/pod-records.ts';
import { openWorkMeters } from './stats/work-meters.ts';
import { PodNotices } from './status/pod-notices.ts';
import { isOutage, maxRetryMilliseconds, StatusWriter } from './status/status-writer.ts';
import { StuckPods } from './status/stuck-pods.ts';
import { relieveDisks } from './volumes/empty-trash.ts';
import { VolumeSources } from './volumes/follow-sources.ts';
import { ImageVolumes } from './volumes/image-volumes.ts';
import { PodVolumes } from './volumes/pod-volumes.ts';
import type { VolumeDrivers } from './volumes/volume-driver.ts';

export interface RunPodsOptions {
  readonly nodeName: string;
  readonly api: ApiClient;
  /** A client that may read all PersistentVolumes. Default: `api`. */
  readonly volumeReader?: ApiClient;
  /** The pods that are assigned to this node, as `copy` follows them. */
  readonly pods: Informer<Pod>;
  readonly services: Informer<Service>;
  readonly copy: LocalCopy;
  /** Called with each observation of a pod. */
  readonly onObserved?: (seen: ObservedPod) => void;
  /** The EndpointSlices of the cluster. */
  readonly endpointSlices: Informer<EndpointSlice>;
  readonly engine: CriClient;
  /** For containerd's own API. */
  readonly engineSocket: string;
  readonly shims: ShimPaths;
  /** Default: the engine is not checked. */
  readonly guard?: Pick<EngineGuard, 'usable' | 'recordImages'>;
  readonly directories: PodDirectories;
  readonly ask: AskHelper;
  readonly node: PodActorParts['node'];
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds?: () => readonly string[];
  readonly volumeDrivers?: VolumeDrivers;
  readonly csi?: CsiGate;
  readonly freezer?: PodFreezer;
  readonly pulls?: PullSupport;
  readonly policyGate?: PolicyGate;
  readonly grantDevices?: GrantDevices;
  /** The sysctls that pods may set besides the safe ones: names, or prefixes such as `net.core.*`. */
  readonly allowedSysctls?: readonly string[];
  /** Default: depends on the size of the disk. */
  readonly logLimits?: LogLimits;
  /** Default: reads the state of this machine. */
  readonly readState?: () => MachineState;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/**
 * The number of pods that the node processes concurrently. It is higher than a node's maximum number of pods,
 * so no pod waits while the image of another pod is pulled.
 */
const workers = 200;
/**
 * The number of containers that start at the same time. A higher number would only make each start slower.
 */
const startsAtOnce = availableParallelism() > 2 ? 8 : 4;
/** With many more sandboxes, containerd exceeds its own time limits, and repeats the work. */
const stopsAtOnce = 12;

export interface RunningPods {
  /** Returns full sentences for `trivet status`. */
  readonly problems: () => readonly Problem[];
  readonly use: UseReports;
  readonly stats: StatsSources;
  /** Ends all containers before the machine shuts down. Abort the signal of `runPods` first. */
  readonly stopAll: (limitMilliseconds: number) => Promise<void>;
}

/** The pods that are assigned to this node. */
export function podsOfNode(informers: Informers, nodeName: string): Informer<Pod> {
  return informers.of(resources.pods, { fieldSelector: `spec.nodeName=${nodeName}` });
}

export function runPods(options: RunPodsOptions): RunningPods {
  const { nodeName, api, pods, services, copy, directories, clock, log, signal } = options;
  makeLogDirectory(directories.logs, log);
  const meters = openWorkMeters(clock.now);
  const records = new PodRecords(clock.now, meters.podStarted);
  const engine = meters.engine(options.engine);
  const ask = meters.helper(options.ask);
  const apiOrCopy = copy.withFallback(copy.recording(api));
  const allocatable = () => options.node().allocatable;
  const sizes = new PodSizes({ pods: () => pods.lister.all(), allocatable, now: clock.now });
  const allPods = () => pods.lister.all().map((pod) => sizes.sized(pod));
  const findPod = (uid: string): Pod | null =>
    pods.lister.all().find(({ metadata }) => metadata.uid === uid) ?? null;

  const tell = eventTeller({ client: api, nodeName, clock, log, signal });
  const onChange = (uid: string): void => queue.add(uid);
  const duties = { engine, clock, tell, log, onChange, signal };
  const problems = new StartProblems(clock.now);
  const slicesIn = (namespace: string) => options.endpointSlices.lister.inNamespace(namespace);
  const ends = new ContainerEnds({ ...duties, drains: new Drains({ ...duties, slicesIn }) });
  const startHooks = new StartHooks(duties);
  const exits = new ExitCodes(options);
  const podEngine = openPodEngine(engine, clock.now);
  const sources = new VolumeSources({ ...duties, api });
  const tokens = new PodTokens(api, clock.now);
  const startSources = new StartSources({ api, copy, tokens, sources, clock, log });
  const podEnds = new PodEnds(clock);
  const hostAddresses = () => options.node().hostAddresses;
  const held = new HeldPods(copy, log, onChange);
  // A pod of the copy has no resource version, so its status could overwrite a newer one.
  const findConfirmed = (uid: string) => (copy.state === 'confirmed' ? findPod(uid) : null);
  const statuses = new StatusWriter({ api, findPod: findConfirmed, hostAddresses, clock, log, signal });
  const { allowedSysctls = [] } = options;
  const earlier = new EarlierWorkloads(directories, tell);
  const admission = new PodAdmission({ api, nodeName, pods: allPods, allowedSysctls, earlier, tell });
  const volumes = new PodVolumes({
    api: apiOrCopy,
    ask,
    tell,
    directories,
    earlier,
    allocatable,
    drivers: options.volumeDrivers,
    csi: options.csi,
    neighbours: {
      findPod,
      isRunning: async (uid) =>
        (await podEngine.observe(uid)).containers.some(({ state }) => state === 'running'),
    },
    podEnds,
    provideImage: (...what) => actor.imageVolumes.provide(...what),
    timed: meters.mount,
  });
  const notices = new PodNotices(tell);
  const stuck = new StuckPods(tell, clock.now);
  const ready = Promise.all([pods.synced, services.synced]).then(() => {
    try {
      earlier.record(allPods());
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'the workloads of the earlier version could not be recorded');
    }
  });
  const observer = {
    findPod,
    sizes,
    admission,
    volumes,
    podEngine,
    runs: new RunRecords(directories),
    directories,
    exits,
    probes: new Probes({
      ...duties,
      freezer: options.freezer,
      onResult: (report) => records.countProbe(report),
    }),
    startHooks,
    problems,
    sources,
    tokens,
    podEnds,
    hostAddresses,
  };
  const activePods = (): readonly Pod[] =>
    allPods().filter(
      ({ metadata, status }) => metadata?.deletionTimestamp === undefined && !isFinal(status?.phase),
    );
  const lastImages = new LastImages(path.join(path.dirname(directories.pods), 'last-images.json'));
  const onPulled = async () => await options.guard?.recordImages();
  const images = new Images({
    isDiskFull: () => isFullForPods(directories.logs),
    engine,
    onPulled,
    lastImages,
    api: apiOrCopy,
    tell,
    clock,
    pulls: options.pulls,
  });
  const ceilings = options.node().machine.hasUnifiedGroups
    ? new MemoryCeilings({ ...duties, pods: activePods, earlier, ask })
    : null;
  const actor: PodActorParts = {
    podEngine,
    ceilings,
    sizes,
    imageVolumes: new ImageVolumes({ engine, socket: options.engineSocket, images }),
    engine,
    api: apiOrCopy,
    startSources,
    sources,
    tell,
    directories,
    ask,
    volumes,
    earlier,
    services: () => services.lister.all(),
    pods: activePods,
    node: options.node,
    ends,
    exits,
    startHooks,
    images,
    policyGate: options.policyGate,
    grantDevices: options.grantDevices,
    shims: new ShimGroups(engine, allPods),
    stopLimit: new Semaphore(stopsAtOnce),
    startLimit: new Semaphore(startsAtOnce),
  };

  const pace = pacer();
  const work = async (uid: string): Promise<void> => {
    await ready;
    while (!signal.aborted) {
      await options.guard?.usable();
      await pace();
      if (findPod(uid) === null && held.holdsUnknown(uid)) return;
      const { state } = copy;
      const seen = await observePod(observer, uid);
      if (seen === null) {
        const memories = [
          problems,
          ends,
          sources,
          tokens,
          startSources,
          podEnds,
          admission,
          sizes,
          volumes,
          notices,
          records,
          actor.shims,
          observer.runs,
        ];
        for (const memory of memories) memory.forget(uid);
        await volumes.release(uid);
        return await removeLeftovers(directories, uid, ask);
      }
      records.put(seen);
      options.onObserved?.(seen);
      // The API may have answered during the observation, and may no longer have this pod.
      if (copy.state !== state) continue;
      if (held.holds(seen)) return;
      notices.tellNew(seen);
      linkLogs(directories, seen, log);
      statuses.put(uid, seen);
      const { actions, againInMilliseconds } = planPod(seen);
      if (againInMilliseconds !== null) queue.addAfter(uid, againInMilliseconds);
      if (!(await actOnPlan(actor, problems, seen, actions))) return queue.add(uid);
      // Stop if only `endContainer` and `removeObject` were left. Containers end in the background, and then
      // `onChange` puts the pod into the queue again. After `removeObject` has deleted the pod in the API,
      // nothing is left to do, even if a finalizer keeps the pod.
      if (actions.every(({ kind }) => kind === 'endContainer' || kind === 'removeObject')) return;
    }
  };
  const queue = openWorkQueue({
    clock,
    workers,
    maxRetryMilliseconds,
    signal,
    work: (uid) => meters.sync(work(uid)).then(() => stuck.forget(uid)),
    onFailure: (uid, error, retryInMs) => {
      const isUsual = isOutage(error) || (error instanceof CriError && error.code === 'unavailable');
      const fields = { uid, retryInMs: Math.round(retryInMs), error: messageOf(error) };
      if (isUsual) log.debug(fields, 'a pod waits for the API or the container engine');
      else log.warn(fields, 'the node could not complete its work for a pod, and tries again');
      const pod = findPod(uid);
      if (pod !== null && !isUsual) stuck.add(pod, messageOf(error));
    },
  });
  pods.listen(({ old, next }) => {
    const uid = (next ?? old)?.metadata.uid;
    if (uid === undefined) return;
    if (next === null) ends.hurry(uid);
    if (next?.metadata.deletionTimestamp !== undefined || next === null) images.cancel(uid);
    queue.add(uid);
  });
  const queueAll = (): void => {
    for (const uid of [...podsWithFiles(directories), ...(options.csi?.pods() ?? [])]) queue.add(uid);
  };
  queueAll();
  // The status of a pod has other fields in another release.
  onRelease(queueAll, signal);
  void expireTokens({ ...duties, tokens, keyIds: options.tokenKeyIds });
  const all = () => meters.relist(podEngine.all());
  void followEngine({ engine, podEngine: { ...podEngine, all }, clock, signal }, onChange);
  const { readState = () => readNodeState(directories) } = options;
  const isWanted = (name: string): boolean => options.pulls?.site?.()?.isWanted(name) ?? false;
  const collector = new ImageCollector({ ...duties, readState, isWanted });
  void collector.run();
  let diskWarnings: readonly string[] = [];
  const use = guardNode(ceilings, {
    ...duties,
    pods: activePods,
    volumeReader: options.volumeReader ?? api,
    directories,
    ask,
    readState,
    podEnds,
    earlier,
    onEviction: meters.evicted,
    tidyDisk: () =>
      Promise.resolve(directories.logs)
        .then(dropKept)
        .finally(() => removeFinishedContainers(engine, allPods()))
        .finally(() => collector.collect())
        .finally(() => relieveDisks({ podsDirectory: directories.pods, ask, log })),
    onWarnings: (warnings) => {
      diskWarnings = warnings;
    },
  });
  void rotateLogs({ engine, directory: directories.logs, limits: options.logLimits, clock, log, signal });
  return {
    problems: () => [
      ...diskWarnings.map((text) => problemOf('DiskFull', thisNode, text)),
      ...listedProblems('PodStuck', thisNode, stuck.warnings()),
      ...(options.csi?.problems() ?? []),
      ...held.warnings().map((text) => problemOf('PodsAwaitQuorum', thisNode, text)),
    ],
    use,
    stats: {
      records,
      workMetrics: meters.metrics,
      volumesOf: (pod) => volumes.of(pod),
      allocatable,
      engine,
      directories,
      ask,
    },
    stopAll: (limitMilliseconds) =>
      stopPods({
        engine,
        pods: allPods(),
        directories,
        clock,
        log,
        limitMilliseconds,
        csi: options.csi,
      }),
  };
}
