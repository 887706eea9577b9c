/**
 * Runs containers on this node: starts the container engine, registers the images of the root file system,
 * prepares the pod network, and then runs the pods that are assigned to the node.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { backoff } from '../../base/backoff.ts';
import { readBootId } from '../../base/boot-id.ts';
import { pause } from '../../base/clock.ts';
import { addressIn, ipv6Ranges, serviceNumbers } from '../../base/cluster-network.ts';
import { askHelper } from '../../base/helper.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { within } from '../../base/within.ts';
import { type DeviceDefinition, deviceLabel, deviceNamespace } from '../../config/devices-schema.ts';
import type { Registry } from '../../config/registries-schema.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import { resources } from '../client/object-ref.ts';
import type { CountedResources } from '../controllers/nodes/node-object.ts';
import { conntrackProblems } from '../network/conntrack-problems.ts';
import { inheritedSockets } from '../network/dns/dns-server.ts';
import { InternalPods } from '../network/dns/internal-pods.ts';
import type { Members } from '../network/members.ts';
import { probePaths } from '../network/paths/probe-paths.ts';
import { Policies } from '../network/policies/run-policies.ts';
import { type NetworkOptions, runNetwork } from '../network/run-network.ts';
import type { LocalPods } from './connections/local-pods.ts';
import type { Machine } from './container/resources.ts';
import { zoneFileOf } from './container/time-zone.ts';
import { CsiGate } from './csi/gate.ts';
import { machineDevices } from './devices/named/machine-devices.ts';
import { NamedDevices } from './devices/named/named-devices.ts';
import { NodeDevices } from './devices/node-devices.ts';
import { type CriClient, openCriClient } from './engine/cri-client.ts';
import { followEngineHealth } from './engine-health.ts';
import type { SiteSource } from './images/site-source.ts';
import { followObjects } from './local-copy/follow-objects.ts';
import { type KeepCopyOptions, keepCopy } from './local-copy/keep-copy.ts';
import type { LocalCopy } from './local-copy/local-copy.ts';
import { Quorum, type QuorumSource } from './local-copy/quorum.ts';
import type { NodeNetwork } from './network/node-network.ts';
import { hasPodNetwork, preparePodNetwork } from './network/pod-network.ts';
import { policyGate, sandboxLister } from './network/policy-gate.ts';
import { nodeClients } from './node-clients.ts';
import { isShuttingDown } from './pods/is-shutting-down.ts';
import type { PodDirectories } from './pods/paths.ts';
import { PodFreezer } from './pods/pod-freezer.ts';
import { podsWithFiles } from './pods/remove-leftovers.ts';
import { readKernelFile } from './pressure/kernel-files.ts';
import { EngineGuard } from './repair/engine-guard.ts';
import { type RunningPods, runPods } from './run-pods.ts';
import { keepLocalVolumes } from './volumes/keep-local-volumes.ts';
import { makeKubeletDirectories } from './volumes/kubelet-layout.ts';
import { VolumeDrivers } from './volumes/volume-driver.ts';

export interface NodePaths {
  /** containerd's socket. */
  readonly engine: string;
  /** If this file exists, systemd starts containerd. */
  readonly request: string;
  readonly helper: string;
  /** The directory of the root file system that contains container images. */
  readonly images: string;
  readonly pods: string;
  readonly logs: string;
  /** The directory with the configuration of the pod network. */
  readonly network: string;
  /** The directory in which containerd looks for the settings of registries. */
  readonly registries: string;
  /** The directory in which charts expect the files and sockets of a kubelet. */
  readonly kubelet: string;
}

export interface NodeOptions
  extends Pick<NetworkOptions, 'blocked' | 'floating' | 'proxyHealthAddress' | 'clock' | 'log'> {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly serving: QuorumSource;
  readonly localCopy: Pick<KeepCopyOptions, 'files' | 'isWanted'>;
  readonly paths: NodePaths;
  /** Facts about this machine; null until it is a member of a cluster. */
  readonly observe: () => ObservedNode | null;
  /** Called when the status of the Node should be reported again. */
  readonly onChange: () => void;
  /** Called at intervals while something blocks the traffic of pods. */
  readonly onBlocked?: () => void;
  /** Tells which members of the cluster are online. Default: all. */
  readonly members?: Members;
  /** The cluster's ranges of addresses. */
  readonly ranges: () => NodeRanges;
  /** The setting in force. */
  readonly registries: () => readonly Registry[];
  readonly timeZone?: () => string | undefined;
  readonly managementPorts: readonly number[];
  /** The sysctls that pods may set besides the safe ones. */
  readonly allowedSysctls: readonly string[];
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds: () => readonly string[];
  readonly machine: Machine;
}

export interface NodeRanges {
  /** Null while the cluster has no range for pods. */
  readonly pods: string | null;
  readonly services: string | null;
  /** Whether a network outside the cluster uses addresses of the range for Services. */
  readonly isShared: boolean;
  /** Says why a range is missing, and what to do; '' if the reason is unknown. */
  readonly problem: string;
}

export interface ObservedNode {
  readonly name: string;
  readonly bootId: string;
  readonly addresses: readonly string[];
  readonly allocatable: Readonly<Record<string, string>>;
}

export type RunningNode = ReturnType<typeof startNode>;

interface NodeState {
  readonly copy: LocalCopy;
  readonly quorum: Quorum;
  readonly isResuming: boolean;
  readonly network: PromiseWithResolvers<NodeNetwork>;
  version: string;
  problem: string;
  readonly freezer: PodFreezer;
  readonly guard: EngineGuard;
  readonly volumeDrivers: VolumeDrivers;
  devices: NodeDevices | null;
  site: SiteSource | null;
  connected: Awaited<ReturnType<typeof connect>> | null;
}

/** The pauses between attempts to start, in milliseconds. */
const retryPauses = { first: 25, max: 1_000, growth: 'linear' } as const;
/** systemd gives the agent 30 seconds to stop. The starts below and the rest of the agent need 10. */
const shutdownMilliseconds = 20_000;
/** A stopping agent waits this long for containers that are just being started. */
const finishStartsMilliseconds = 3_000;
/** Until its own probes run, a node assumes for this long that the other machines answer. */
const firstProbeMilliseconds = 30_000;
/** Observing the machine reads many files, and each step of each pod needs the result. So it is reused. */
const maxObservationMilliseconds = 1_000;
const selfKey = 'self//';
const allOnline: Members = { isOnline: () => true, listen: () => {} };

export function startNode(options: NodeOptions) {
  const { paths, clock, log } = options;
  mkdirSync(path.dirname(paths.request), { recursive: true });
  writeFileSync(paths.request, '');
  const beganMilliseconds = clock.now();
  const ending = new AbortController();
  const { signal } = ending;
  const engine = openCriClient(paths.engine, { socket: paths.helper, log });
  const quorum = new Quorum(options.serving, clock, signal);
  const kept = keepCopy({ ...options.localCopy, quorum, clock, log, signal });
  const state: NodeState = {
    copy: kept.copy,
    quorum,
    isResuming: !hasPodNetwork(paths.network) && podsWithFiles(directoriesOf(paths)).length > 0,
    network: Promise.withResolvers(),
    version: '',
    problem: 'the container engine is starting',
    guard: new EngineGuard({
      cri: engine,
      socket: paths.engine,
      state: path.dirname(paths.engine),
      images: paths.images,
      isLoaded: async (name) => Boolean((await state.site?.findLoaded(name))?.digest),
      dataDirectory: path.dirname(paths.pods),
      clock,
      log,
      signal,
    }),
    volumeDrivers: new VolumeDrivers(),
    freezer: new PodFreezer(paths.helper, clock.now),
    devices: null,
    site: null,
    connected: null,
  };
  let pods: RunningPods | null = null;
  const firstPods = Promise.withResolvers<void>();
  const onHealth = (problem: string): void => {
    state.problem = problem;
    if (problem === '') log.info('the container engine answers again');
    else log.error(problem);
    options.onChange();
  };
  const run = async (): Promise<void> => {
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      try {
        pods = await start(options, engine, state, signal);
        firstPods.resolve(pods.firstPods);
        void followEngineHealth({ engine, onChange: onHealth, clock, signal });
        return options.onChange();
      } catch (error) {
        if (signal.aborted) return;
        if (state.problem !== messageOf(error))
          log.info({ error: messageOf(error) }, 'containers cannot run yet');
        state.problem = messageOf(error);
        const wait = backoff(attempt - 1, retryPauses);
        await pause(clock, wait, signal);
      }
    }
  };
  void run();
  return {
    /** Resolves when the node's network runs. Its informers may sync later. */
    network: state.network.promise,
    /** Whether the machine has just booted, and has had pods before. */
    isResuming: state.isResuming,
    /** Resolves when those pods, or else the first pod, have started as far as they can. */
    firstPods: firstPods.promise,
    volumeDrivers: state.volumeDrivers,
    /** The version of the engine, for example `containerd://1.7.24`; '' while it does not answer. */
    engineVersion: () => state.version,
    /** The reason why this node cannot run containers now; '' if it can. */
    problem: () => (pods === null && state.guard.failure) || state.problem,
    problems: () => {
      if (pods === null || state.problem === '')
        return [
          ...listedProblems('EngineFault', thisNode, state.guard.warnings()),
          ...kept.warnings().map((text) => problemOf('LocalCopyFault', thisNode, text)),
          ...(pods?.problems() ?? []),
          ...(state.connected?.network.problems() ?? []),
          ...(state.connected?.probes.problems() ?? []),
          ...conntrackProblems(readKernelFile),
          ...timeZoneProblems(options.timeZone?.()),
          ...listedProblems('PodsNotIsolated', thisNode, state.connected?.network.blocking.warnings() ?? []),
          ...listedProblems('PodsNotIsolated', thisNode, state.connected?.policies.warnings() ?? []),
        ];
      return [problemOf('NodeNotReady', thisNode, `This node is not ready: ${state.problem}`)];
    },
    /** Whether another machine still runs its pods, although its agent may be offline. */
    isRunning: (name: string) =>
      state.connected?.network.isRunning(name) ?? clock.now() - beganMilliseconds < firstProbeMilliseconds,
    devices: (): CountedResources => state.devices?.counts() ?? {},
    deviceDefinitions: () => state.connected?.named.definitions() ?? new Map<string, DeviceDefinition>(),
    /** Null until the pods run. */
    use: () => pods?.use ?? null,
    stats: () => pods?.stats ?? null,
    freezer: state.freezer,
    useSiteSource: (source: SiteSource) => {
      state.site = source;
    },
    /** Resolves when the unpacked images will outlast a restart of the machine. */
    secureImages: () => state.guard.secureImages(),
    localPods: (): LocalPods => ({
      engine,
      directories: directoriesOf(paths),
      nowMilliseconds: clock.wallNow,
    }),
    /** Ends the pods before a planned restart (`pods/planned-stop.ts`). */
    stopPods: async (holdMilliseconds: number) => await pods?.planned.stop(holdMilliseconds),
    /**
     * Stops the agent's work for containers. The pods keep running, unless the machine is shutting down. In
     * that case, they get `shutdownMilliseconds` to end.
     */
    stop: async () => {
      ending.abort();
      const endMilliseconds = clock.now() + finishStartsMilliseconds + shutdownMilliseconds;
      await within(finishStartsMilliseconds, engine.finishStarts());
      try {
        if (pods !== null && (await isShuttingDown())) {
          // If this fails, the other nodes notice the shutdown a few seconds later.
          state.connected?.network.leave().catch(() => {});
          const leftMilliseconds = Math.min(shutdownMilliseconds, endMilliseconds - clock.now());
          await pods.stopAll(leftMilliseconds).finally(() => state.volumeDrivers.shutDown());
        }
      } catch (error) {
        log.warn({ error: messageOf(error) }, 'the pods could not be ended before the machine shuts down');
      }
      engine.close();
      await kept.closed;
    },
  };
}

function directoriesOf({ pods, logs, kubelet }: NodePaths): PodDirectories {
  return { pods, logs, kubelet };
}

function timeZoneProblems(zone: string | undefined): readonly Problem[] {
  if (zone === undefined || zoneFileOf(zone) !== null) return [];
  const text = `node.timeZone has no effect, because this machine lacks /usr/share/zoneinfo/${zone}. Use the zone’s current name, or install the package tzdata.`;
  return [problemOf('SettingNotInForce', thisNode, text)];
}

async function start(
  options: NodeOptions,
  engine: CriClient,
  state: NodeState,
  signal: AbortSignal,
): Promise<RunningPods> {
  const { paths, observe, registries, machine, clock, log } = options;
  // Running pods need Services and DNS even while the engine is down. At boot, the network must wait, because
  // the engine's unit prepares the kernel.
  if (hasPodNetwork(paths.network)) state.connected ??= await connect(options, engine, state, signal);
  await state.guard.usable();
  signal.throwIfAborted();
  const { runtimeName, runtimeVersion } = await engine.version({});
  makeKubeletDirectories(paths.kubelet);
  state.connected ??= await connect(options, engine, state, signal);
  const { own, context, objects, network, policies, named, dnsAddress } = state.connected;
  await network.blocking.written;
  keepLocalVolumes({ ...context, podsDirectory: paths.pods });
  const csi = new CsiGate({
    ...context,
    follow: objects.forNetwork.follow,
    recordDirectory: path.join(path.dirname(paths.pods), 'csi'),
    markDirectory: path.join(path.dirname(paths.network), 'csi-mounted'),
  });
  state.devices = new NodeDevices({
    ...context,
    registerDriver: async (...plugin) => await (await csi.open()).register(...plugin),
    kubeletDirectory: paths.kubelet,
    checkpointFile: path.join(path.dirname(paths.pods), 'devices.json'),
    bootId: own.bootId,
    pods: () => objects.forPods.pods.lister.all(),
    onChange: options.onChange,
    named,
  });
  state.devices.listen();
  state.guard.reports.publishTo(context.api, own.name, signal);
  let observed = { node: own, atMilliseconds: Number.NEGATIVE_INFINITY };
  const pods = runPods({
    ...context,
    ...objects.forPods,
    guard: state.guard,
    freezer: state.freezer,
    volumeReader: context.volumes,
    volumeDrivers: state.volumeDrivers,
    engineSocket: paths.engine,
    shims: { state: path.dirname(paths.engine), root: '/' },
    engine,
    csi,
    networkDirectory: paths.network,
    policyGate: policyGate(policies, state.connected.internalPods),
    grantDevices: state.devices.grant,
    namedDevices: named,
    allowedSysctls: options.allowedSysctls,
    tokenKeyIds: options.tokenKeyIds,
    pulls: {
      socket: paths.engine,
      directory: paths.registries,
      registries,
      logins: context.master,
      site: () => state.site,
    },
    node: () => {
      if (clock.now() - observed.atMilliseconds > maxObservationMilliseconds)
        observed = { node: observe() ?? own, atMilliseconds: clock.now() };
      const { addresses, allocatable } = observed.node;
      return { hostAddresses: addresses, allocatable, machine, dnsAddress, timeZone: options.timeZone?.() };
    },
  });
  state.version = `${runtimeName}://${runtimeVersion.replace(/^v/, '')}`;
  state.problem = '';
  log.info({ engine: state.version }, 'this node runs containers');
  return pods;
}

/** Begins to follow the node's objects, and starts its network. */
async function connect(
  options: NodeOptions,
  engine: CriClient,
  state: Pick<NodeState, 'copy' | 'quorum' | 'isResuming' | 'network' | 'version'>,
  signal: AbortSignal,
) {
  const { server, paths, observe, members = allOnline, ranges, clock, log } = options;
  const own = observe() ?? savedNode(state.copy);
  if (own === null) throw new Error('this machine is not a member of a cluster yet');
  state.copy.put(selfKey, { ...own, bootId: '' });
  const { pods: podRange, services, problem } = ranges();
  if (podRange === null || services === null)
    throw new Error(problem || 'the cluster has not chosen the addresses of its pods yet');
  const { copy, quorum } = state;
  const clients = nodeClients(server, own.name, quorum);
  const ask = (request: Parameters<typeof askHelper>[0]) => askHelper(request, paths.helper);
  const podRanges = await preparePodNetwork(copy.withFallback(clients.api), own.name, paths.network, ask);
  const directories = directoriesOf(paths);
  const context = { ...clients, nodeName: own.name, directories, ask, copy, quorum, clock, log, signal };
  const objects = followObjects({
    ...context,
    isResuming: state.isResuming,
    addressDirectory: path.join(path.dirname(paths.network), 'addresses'),
    hostAddresses: () => (observe() ?? own).addresses,
  });
  const internalPods = new InternalPods(objects.forNetwork.follow, signal);
  const serviceRanges = [services, ipv6Ranges.services];
  const network = runNetwork({
    ...options,
    ...context,
    podRanges,
    serviceRanges,
    sharesServiceRange: () => ranges().isShared,
    ...objects.forNetwork,
    members,
    dataDirectory: path.dirname(paths.pods),
    dns: {
      sockets: inheritedSockets(process.env, process.pid),
      isInternal: internalPods.has,
      namespaceOf: internalPods.namespaceOf,
    },
  });
  const shared = { ...context, ...network.shared, ...objects.forNetwork, podRanges };
  const listSandboxes = sandboxLister(engine);
  const policies = new Policies({ ...shared, serviceRanges, api: clients.master, listSandboxes });
  state.network.resolve({
    ...network.shared,
    ...objects.forNetwork,
    nodeName: own.name,
    podRanges,
    ask,
    quorum,
  });
  const dnsAddress = addressIn(services, serviceNumbers.dns);
  const repair = (): void => {
    network.repairTunnel();
    options.onBlocked?.();
  };
  const probes = probePaths({ ...shared, members, dnsAddress, repair });
  const selection = { fieldSelector: `metadata.namespace=${deviceNamespace}`, labelSelector: deviceLabel };
  const named = new NamedDevices({
    ...context,
    definitions: objects.forNetwork.follow('devices', resources.configMaps, selection, signal),
    machine: machineDevices(),
    specFile: path.join(path.dirname(paths.network), 'cdi/devices.json'),
    engineVersion: () => state.version,
  });
  named.listen(options.onChange);
  return { own, context, objects, network, policies, internalPods, probes, named, dnsAddress };
}

/** A node without a replica learns its own name and addresses only from the leader. */
function savedNode({ state, records }: LocalCopy): ObservedNode | null {
  const saved = records.get(selfKey) as ObservedNode | undefined;
  if (state !== 'inUse' || saved === undefined) return null;
  return { ...saved, bootId: readBootId() };
}
