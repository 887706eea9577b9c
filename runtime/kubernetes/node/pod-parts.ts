/** Creates the parts that observe the node's pods and act on them, and connects them to each other. */
import { availableParallelism } from 'node:os';
import path from 'node:path';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import { PodAdmission } from './admission/pod-admission.ts';
import { eventTeller } from './events.ts';
import { Drains } from './hooks/drains.ts';
import { ContainerEnds } from './hooks/end-containers.ts';
import { StartHooks } from './hooks/start-hooks.ts';
import { LastImages } from './images/last-images.ts';
import { Images } from './images/provide-image.ts';
import { isFullForPods } from './images/until-disk-full.ts';
import { HeldPods } from './local-copy/held-pods.ts';
import { pluginGate } from './network/plugin-gate.ts';
import { isFinal } from './plan/phase.ts';
import type { PodActorParts } from './pods/actor-parts.ts';
import { ExitCodes } from './pods/exit-codes.ts';
import { openPodEngine } from './pods/pod-engine.ts';
import { StartProblems } from './pods/problems.ts';
import { PodTokens } from './pods/read-sources.ts';
import { RunRecords } from './pods/run-records.ts';
import { Semaphore } from './pods/semaphore.ts';
import { ShimGroups } from './pods/shim-groups.ts';
import { StartSources } from './pods/start-sources.ts';
import { MemoryCeilings } from './pressure/memory-ceilings.ts';
import { PodEnds } from './pressure/pod-ends.ts';
import { Probes } from './probes/run-probes.ts';
import { PodSizes } from './resize/pod-sizes.ts';
import type { RunPodsOptions } from './run-pods-options.ts';
import { PodRecords } from './stats/pod-records.ts';
import { openWorkMeters } from './stats/work-meters.ts';
import { PodNotices } from './status/pod-notices.ts';
import { StatusWriter } from './status/status-writer.ts';
import { VolumeSources } from './volumes/follow-sources.ts';
import { ImageVolumes } from './volumes/image-volumes.ts';
import { PodVolumes } from './volumes/pod-volumes.ts';

/**
 * The number of containers that start at the same time. A higher number would only make each start slower.
 */
const startsAtOnce = availableParallelism() > 2 ? 8 : 4;
/** With many more sandboxes, containerd exceeds its own time limits, and repeats the work. */
const stopsAtOnce = 12;

export type PodParts = ReturnType<typeof openPodParts>;
type SharedParts = ReturnType<typeof openSharedParts>;

/** @param onChange puts a pod into the work queue */
export function openPodParts(options: RunPodsOptions, onChange: (uid: string) => void) {
  const { api, copy, clock, log, signal } = options;
  const shared = openSharedParts(options, onChange, (...what) => actor.imageVolumes.provide(...what));
  const observer = openObserver(options, shared);
  const actor: PodActorParts = openActor(options, shared);
  // A pod of the copy has no resource version, so its status could overwrite a newer one.
  const findPod = (uid: string) => (copy.state === 'confirmed' ? shared.findPod(uid) : null);
  const { hostAddresses } = observer;
  return {
    ...shared,
    observer,
    actor,
    held: new HeldPods(copy, log, onChange),
    statuses: new StatusWriter({ api, findPod, hostAddresses, clock, log, signal }),
    notices: new PodNotices(shared.duties.tell),
  };
}

function openSharedParts(
  options: RunPodsOptions,
  onChange: (uid: string) => void,
  provideImage: ImageVolumes['provide'],
) {
  const { nodeName, api, pods, copy, directories, clock, log, signal } = options;
  const meters = openWorkMeters(clock.now);
  const engine = meters.engine(options.engine);
  const ask = meters.helper(options.ask);
  const apiOrCopy = copy.withFallback(copy.recording(api));
  const allocatable = () => options.node().allocatable;
  const sizes = new PodSizes({ pods: () => pods.lister.all(), allocatable, now: clock.now });
  const allPods = () => pods.lister.all().map((pod) => sizes.sized(pod));
  const activePods = (): readonly Pod[] =>
    allPods().filter(
      ({ metadata, status }) => metadata?.deletionTimestamp === undefined && !isFinal(status?.phase),
    );
  const findPod = (uid: string): Pod | null =>
    pods.lister.all().find(({ metadata }) => metadata.uid === uid) ?? null;
  const tell = eventTeller({ client: api, nodeName, clock, log, signal });
  const duties = { engine, clock, tell, log, onChange, signal };
  const podEngine = openPodEngine(engine, clock.now);
  const podEnds = new PodEnds(clock);
  const isRunning = async (uid: string) =>
    (await podEngine.observe(uid)).containers.some(({ state }) => state === 'running');
  return {
    meters,
    ask,
    apiOrCopy,
    allocatable,
    sizes,
    allPods,
    activePods,
    findPod,
    duties,
    podEngine,
    podEnds,
    records: new PodRecords(clock.now, meters.podStarted),
    startHooks: new StartHooks(duties),
    exits: new ExitCodes(options),
    sources: new VolumeSources({ ...duties, api }),
    tokens: new PodTokens(api, clock.now),
    volumes: new PodVolumes({
      api: apiOrCopy,
      ask,
      tell,
      directories,
      allocatable,
      drivers: options.volumeDrivers,
      csi: options.csi,
      neighbours: { findPod, isRunning },
      podEnds,
      provideImage,
      timed: meters.mount,
    }),
  };
}

function openObserver(options: RunPodsOptions, shared: SharedParts) {
  const { api, nodeName, directories, clock, freezer, allowedSysctls = [] } = options;
  const { duties, allPods, records } = shared;
  return {
    ...shared,
    directories,
    admission: new PodAdmission({ api, nodeName, pods: allPods, allowedSysctls, tell: duties.tell }),
    runs: new RunRecords(directories),
    namedDevices: options.namedDevices,
    probes: new Probes({ ...duties, freezer, onResult: (report) => records.countProbe(report) }),
    problems: new StartProblems(clock.now),
    hostAddresses: () => options.node().hostAddresses,
  };
}

function openActor(options: RunPodsOptions, shared: SharedParts): PodActorParts {
  const { api, copy, services, directories, node, clock, log } = options;
  const { duties, apiOrCopy, activePods, ask, tokens, sources } = shared;
  const { engine, tell } = duties;
  const slicesIn = (namespace: string) => options.endpointSlices.lister.inNamespace(namespace);
  const images = new Images({
    isDiskFull: () => isFullForPods(directories.logs),
    engine,
    onPulled: async () => await options.guard?.recordImages(),
    lastImages: new LastImages(path.join(path.dirname(directories.pods), 'last-images.json')),
    api: apiOrCopy,
    tell,
    clock,
    pulls: options.pulls,
  });
  return {
    ...shared,
    engine,
    engineSocket: options.engineSocket,
    tell,
    directories,
    node,
    images,
    api: apiOrCopy,
    pods: activePods,
    services: () => services.lister.all(),
    ceilings: node().machine.hasUnifiedGroups
      ? new MemoryCeilings({ ...duties, pods: activePods, ask })
      : null,
    imageVolumes: new ImageVolumes({ engine, socket: options.engineSocket, images }),
    startSources: new StartSources({ api, copy, tokens, sources, clock, log }),
    ends: new ContainerEnds({ ...duties, drains: new Drains({ ...duties, slicesIn }) }),
    pluginGate:
      options.networkDirectory === undefined
        ? undefined
        : pluginGate({
            directory: options.networkDirectory,
            pods: activePods,
            containersOf: async (uid) => (await shared.podEngine.observe(uid)).containers,
            hasApi: () => copy.state === 'confirmed',
            clock,
          }),
    policyGate: options.policyGate,
    grantDevices: options.grantDevices,
    shims: new ShimGroups(engine, shared.allPods),
    stopLimit: new Semaphore(stopsAtOnce),
    startLimit: new Semaphore(startsAtOnce),
  };
}
