/** Creates the parts that observe the node's pods and act on them, and connects them to each other. */
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { isDeleted } from '../api/objects/object-state.ts';
import type { Pod, Service } from '../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../api/schemas/generated/types/api-discovery-v1.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/machinery/informer.ts';
import { PodAdmission } from './admission/pod-admission.ts';
import { exclusiveCpusOf, type Machine } from './container/resources.ts';
import type { NodeContext } from './context.ts';
import { ExclusiveCpus } from './cpus/exclusive-cpus.ts';
import type { CsiGate } from './csi/gate.ts';
import type { GrantDevices } from './devices/device-grant.ts';
import type { NamedDevices } from './devices/named/named-devices.ts';
import { eventTeller } from './events.ts';
import { Drains } from './hooks/drains.ts';
import { ContainerEnds } from './hooks/end-containers.ts';
import { StartHooks } from './hooks/start-hooks.ts';
import { LastImages } from './images/last-images.ts';
import { Images, type PullSupport } from './images/provide-image.ts';
import { isFullForPods } from './images/watch-pull.ts';
import { HeldPods } from './local-copy/held-pods.ts';
import type { LocalCopy } from './local-copy/local-copy.ts';
import type { LogLimits } from './logs/plan-rotation.ts';
import { pluginGate } from './network/plugin-gate.ts';
import type { PolicyGate } from './network/policy-gate.ts';
import type { ObservedPod } from './plan/observed.ts';
import { isFinal } from './plan/phase.ts';
import { ExitCodes } from './pods/exit-codes.ts';
import { openPodEngine } from './pods/pod-engine.ts';
import type { PodFreezer } from './pods/pod-freezer.ts';
import { StartProblems } from './pods/problems.ts';
import { PodTokens } from './pods/read-sources.ts';
import { RunRecords } from './pods/run-records.ts';
import { Semaphore } from './pods/semaphore.ts';
import { ShimGroups } from './pods/shim-groups.ts';
import type { ShimPaths } from './pods/shim-wait.ts';
import { StartSources } from './pods/start-sources.ts';
import type { MachineState } from './pressure/machine-state.ts';
import { MemoryCeilings } from './pressure/memory-ceilings.ts';
import { PodEnds } from './pressure/pod-ends.ts';
import { Probes } from './probes/run-probes.ts';
import type { EngineGuard } from './repair/engine-guard.ts';
import { PodSizes } from './resize/pod-sizes.ts';
import { PodRecords } from './stats/pod-records.ts';
import { openWorkMeters } from './stats/work-meters.ts';
import { PodNotices } from './status/pod-notices.ts';
import { StatusWriter } from './status/status-writer.ts';
import { VolumeSources } from './volumes/follow-sources.ts';
import { ImageVolumes } from './volumes/image-volumes.ts';
import { PodVolumes } from './volumes/pod-volumes.ts';
import type { VolumeDrivers } from './volumes/volume-driver.ts';

/**
 * The number of containers that start at the same time. A higher number would only make each start slower.
 */
const startsAtOnce = availableParallelism() > 2 ? 8 : 4;
/** With many more sandboxes, containerd exceeds its own time limits, and repeats the work. */
const stopsAtOnce = 12;

export type PodParts = ReturnType<typeof openPodParts>;
type Context = ReturnType<typeof openContext>;

export interface RunPodsOptions
  extends Pick<
    NodeContext,
    'nodeName' | 'api' | 'engine' | 'engineSocket' | 'directories' | 'ask' | 'clock' | 'log' | 'signal'
  > {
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
  readonly shims: ShimPaths;
  /** Default: the engine is not checked. */
  readonly guard?: Pick<EngineGuard, 'usable' | 'recordImages'>;
  readonly node: () => {
    readonly hostAddresses: readonly string[];
    readonly allocatable: Readonly<Record<string, string>>;
    readonly machine: Machine;
    /** The address of the cluster's DNS server. */
    readonly dnsAddress: string;
    readonly timeZone?: string | undefined;
  };
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds?: () => readonly string[];
  readonly volumeDrivers?: VolumeDrivers;
  readonly csi?: CsiGate;
  readonly freezer?: PodFreezer;
  readonly pulls?: PullSupport;
  /** The directory of the CNI configuration. Default: pods do not wait for further plugins. */
  readonly networkDirectory?: string;
  readonly policyGate?: PolicyGate;
  readonly grantDevices?: GrantDevices;
  readonly namedDevices?: NamedDevices;
  /** The sysctls that pods may set besides the safe ones: names, or prefixes such as `net.core.*`. */
  readonly allowedSysctls?: readonly string[];
  /** Default: depends on the size of the disk. */
  readonly logLimits?: LogLimits;
  /** Default: reads the state of this machine. */
  readonly readState?: () => MachineState;
}

/** @param onChange puts a pod into the work queue */
export function openPodParts(options: RunPodsOptions, onChange: (uid: string) => void) {
  const context = openContext(options, onChange);
  const { api, copy, directories, clock, log, engine, allPods, meters } = context;
  const layout = options.node().machine.cpuLayout;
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
    /** Null if no pod can have CPUs alone. */
    cpus: layout?.cores.length ? new ExclusiveCpus({ ...context, layout }) : null,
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
  const sizes = new PodSizes({
    pods: () => pods.lister.all(),
    allocatable,
    exclusiveCpusOf: ({ spec }) => exclusiveCpusOf(spec, node().machine),
    now: clock.now,
  });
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
