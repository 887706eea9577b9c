/** Everything that `runPods` gets from the node. */
import type { Clock } from '../../base/clock.ts';
import type { AskHelper } from '../../base/helper.ts';
import type { Log } from '../../base/logging/log.ts';
import type { Pod, Service } from '../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../api/schemas/generated/types/api-discovery-v1.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/machinery/informer.ts';
import type { CsiGate } from './csi/gate.ts';
import type { GrantDevices } from './devices/device-grant.ts';
import type { NamedDevices } from './devices/named/named-devices.ts';
import type { CriClient } from './engine/cri-client.ts';
import type { PullSupport } from './images/provide-image.ts';
import type { LocalCopy } from './local-copy/local-copy.ts';
import type { LogLimits } from './logs/plan-rotation.ts';
import type { PolicyGate } from './network/policy-gate.ts';
import type { ObservedPod } from './plan/observed.ts';
import type { PodActorParts } from './pods/actor-parts.ts';
import type { PodDirectories } from './pods/paths.ts';
import type { PodFreezer } from './pods/pod-freezer.ts';
import type { ShimPaths } from './pods/shim-wait.ts';
import type { MachineState } from './pressure/machine-state.ts';
import type { EngineGuard } from './repair/engine-guard.ts';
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
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}
