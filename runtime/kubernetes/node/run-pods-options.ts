/** Everything that `runPods` gets from the node. */
import type { Pod, Service } from '../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../api/schemas/generated/types/api-discovery-v1.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/machinery/informer.ts';
import type { Machine } from './container/resources.ts';
import type { NodeContext } from './context.ts';
import type { CsiGate } from './csi/gate.ts';
import type { GrantDevices } from './devices/device-grant.ts';
import type { NamedDevices } from './devices/named/named-devices.ts';
import type { PullSupport } from './images/provide-image.ts';
import type { LocalCopy } from './local-copy/local-copy.ts';
import type { LogLimits } from './logs/plan-rotation.ts';
import type { PolicyGate } from './network/policy-gate.ts';
import type { ObservedPod } from './plan/observed.ts';
import type { PodFreezer } from './pods/pod-freezer.ts';
import type { ShimPaths } from './pods/shim-wait.ts';
import type { MachineState } from './pressure/machine-state.ts';
import type { EngineGuard } from './repair/engine-guard.ts';
import type { VolumeDrivers } from './volumes/volume-driver.ts';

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
