/** Creates the parts that observe the node's pods and act on them, and connects them to each other. */
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { isDeleted } from '../api/objects/object-state.ts';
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
type Context = ReturnType<typeof openContext>;

/** @param onChange puts a pod into the work queue */
export function openPodParts(options: RunPodsOptions, onChange: (uid: string) => void) {
  const context = openContext(options, onChange);
  const { api, copy, directories, clock, log, engine, allPods, meters } = context;
  const records = new PodRecords(clock.now, meters.podStarted);
  const sources = new VolumeSources(context);
  const tokens = new PodTokens(api, clock.now);
  const slicesIn = (namespace: string) => options.endpointSlices.lister.inNamespace(namespace);
  // A pod of the copy has no resource version, so its status could overwrite a newer one.
  const findConfirmedPod = (uid: string) => (copy.state === 'confirmed' ? context.findPod(uid) : null);
  return {
    ...context,
    ...openStorage(context),
    records,
    sources,
    tokens,
    startSources: new StartSources({ ...context, tokens, sources }),
    admission: new PodAdmission({ ...context, pods: allPods }),
    startHooks: new StartHooks(context),
    ends: new ContainerEnds({ ...context, drains: new Drains({ ...context, slicesIn }) }),
    probes: new Probes({ ...context, onResult: (report) => records.countProbe(report) }),
    exits: new ExitCodes(context),
    runs: new RunRecords(directories),
    problems: new StartProblems(clock.now),
    /** Null without cgroups v2. */
    ceilings: options.node().machine.hasUnifiedGroups ? new MemoryCeilings(context) : null,
    pluginGate: openPluginGate(context),
    shimGroups: new ShimGroups(engine, allPods),
    stopLimit: new Semaphore(stopsAtOnce),
    startLimit: new Semaphore(startsAtOnce),
    held: new HeldPods(copy, log, onChange),
    statuses: new StatusWriter({ ...context, findPod: findConfirmedPod }),
    notices: new PodNotices(context.tell),
  };
}

function openContext(options: RunPodsOptions, onChange: (uid: string) => void) {
  const { api, pods, copy, node, clock, allowedSysctls = [] } = options;
  const meters = openWorkMeters(clock.now);
  const engine = meters.engine(options.engine);
  const allocatable = () => node().allocatable;
  const sizes = new PodSizes({ pods: () => pods.lister.all(), allocatable, now: clock.now });
  const allPods = () => pods.lister.all().map((pod) => sizes.sized(pod));
  return {
    ...options,
    allowedSysctls,
    onChange,
    meters,
    engine,
    allocatable,
    sizes,
    allPods,
    ask: meters.helper(options.ask),
    apiOrCopy: copy.withFallback(copy.recording(api)),
    pods: (): readonly Pod[] => allPods().filter((pod) => !isDeleted(pod) && !isFinal(pod.status?.phase)),
    findPod: (uid: string): Pod | null =>
      pods.lister.all().find(({ metadata }) => metadata.uid === uid) ?? null,
    hostAddresses: () => node().hostAddresses,
    tell: eventTeller({ ...options, client: api }),
    podEngine: openPodEngine(engine, clock.now),
    podEnds: new PodEnds(clock),
  };
}

function openStorage(context: Context) {
  const { apiOrCopy: api, directories, findPod, podEngine } = context;
  const images = new Images({
    ...context,
    api,
    isDiskFull: () => isFullForPods(directories.logs),
    onPulled: async () => await context.guard?.recordImages(),
    lastImages: new LastImages(path.join(path.dirname(directories.pods), 'last-images.json')),
  });
  const imageVolumes = new ImageVolumes({ ...context, images });
  const isRunning = async (uid: string) =>
    (await podEngine.observe(uid)).containers.some(({ state }) => state === 'running');
  const volumes = new PodVolumes({
    ...context,
    api,
    drivers: context.volumeDrivers,
    neighbours: { findPod, isRunning },
    provideImage: (...what) => imageVolumes.provide(...what),
    timed: context.meters.mount,
  });
  return { images, imageVolumes, volumes };
}

function openPluginGate({ networkDirectory: directory, pods, podEngine, copy, clock }: Context) {
  if (directory === undefined) return undefined;
  const containersOf = async (uid: string) => (await podEngine.observe(uid)).containers;
  return pluginGate({ directory, pods, containersOf, hasApi: () => copy.state === 'confirmed', clock });
}
