/**
 * Builds the Node object of a machine, as a kubelet does. (pkg/kubelet/nodestatus, kubelet_node_status.go)
 * Pure.
 */

import { isIP } from 'node:net';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { NodeCondition } from '../../api/schemas/generated/types/api-core-v1.ts';
import { canonicalQuantity } from '../../api/schemas/quantity.ts';
import { formatPorts, portsAnnotation } from './node-ports.ts';
import type { NodeMarks } from './plan-node-marks.ts';

/** The report of a machine about itself. */
export interface NodeObservation {
  /** The name of both the member and the Node. */
  readonly name: string;
  /** The member's ID. The Node is deleted when this member is no longer in the cluster. */
  readonly memberId: string;
  /** The addresses at which others reach the machine. */
  readonly addresses: readonly string[];
  /** For example `v1.36.4`. */
  readonly kubeletVersion: string;
  /** The architecture's name in Go: `amd64`, `arm64`. */
  readonly architecture: string;
  readonly osImage: string;
  readonly kernelVersion: string;
  readonly machineId: string;
  readonly bootId: string;
  /** For example `containerd://2.0.0`; '' if the machine cannot run containers. */
  readonly containerRuntime: string;
  /** '' if the machine is in no failure domain. */
  readonly failureDomain: string;
  readonly capacity: NodeCapacity;
  /** The part of `capacity` that pods may use. Default: all of it. */
  readonly allocatable?: NodeCapacity;
  /** The resources of device plugins. */
  readonly devices?: CountedResources;
  /** The labels and taints of the machine's configuration. */
  readonly marks?: NodeMarks;
  readonly conditions: readonly ObservedCondition[];
  /** The port of the machine's API, which also answers requests about its pods. */
  readonly port: number;
  /** The port for metrics that the Node names in place of `port`. Default: none. */
  readonly metricsPort?: number | null;
}

export interface NodeCapacity {
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly storageBytes: number;
  readonly pods: number;
  /** By names such as `hugepages-2Mi`. */
  readonly hugePageBytes?: Readonly<Record<string, number>>;
}

export type CountedResources = Readonly<
  Record<string, { readonly capacity: number; readonly allocatable: number }>
>;

export interface ObservedCondition {
  readonly type: 'Ready' | 'MemoryPressure' | 'DiskPressure' | 'PIDPressure';
  readonly holds: boolean;
  readonly reason: string;
  readonly message: string;
}

/** The annotation with the ID of the Node's member. A Node without it was not created by Trivet. */
export const memberAnnotation = 'trivet-member-id';
/** Set from the shutdown of a whole site until the machine's next start. */
export const switchedOffAnnotation = 'trivet/switched-off';

/**
 * Returns the Node object with which a machine registers. If the machine is not ready yet, the Node has a
 * taint, so that no pods are scheduled on it.
 */
export function newNode(observation: NodeObservation, now: string): ApiObject {
  const { name } = observation;
  const taints = [
    ...(observation.marks?.taints ?? []),
    ...(isReady(observation) ? [] : [{ key: notReadyKey, effect: 'NoSchedule' }]),
  ];
  const annotations = annotationsOf(observation);
  return {
    kind: 'Node',
    apiVersion: 'v1',
    metadata: { name, labels: labelsOf(observation), annotations },
    spec: taints.length === 0 ? {} : { taints },
    status: statusOf(observation, [], now),
  };
}

export const notReadyKey = 'node.kubernetes.io/not-ready';

export function annotationsOf({ memberId, port, metricsPort = null }: NodeObservation) {
  return { [memberAnnotation]: memberId, [portsAnnotation]: formatPorts(port, metricsPort) };
}

export function labelsOf({
  name,
  architecture,
  failureDomain,
}: NodeObservation): Readonly<Record<string, string>> {
  return {
    'beta.kubernetes.io/arch': architecture,
    'beta.kubernetes.io/os': 'linux',
    'kubernetes.io/arch': architecture,
    'kubernetes.io/hostname': name,
    'kubernetes.io/os': 'linux',
    ...(failureDomain === '' ? {} : { 'topology.kubernetes.io/zone': failureDomain }),
  };
}

/** @param before the Node's current conditions. An unchanged condition keeps its transition time. */
export function statusOf(observation: NodeObservation, before: readonly NodeCondition[], now: string) {
  const { capacity, allocatable = capacity, name, addresses, devices = {} } = observation;
  const countsOf = (field: 'capacity' | 'allocatable') =>
    Object.fromEntries(
      Object.entries(devices).map(([resource, counts]) => [resource, String(counts[field])]),
    );
  const own = observation.conditions.map(({ type, holds, reason, message }): NodeCondition => {
    const status = holds ? 'True' : 'False';
    const old = before.find((condition) => condition.type === type);
    const since = old?.status === status ? (old.lastTransitionTime ?? now) : now;
    return { type, status, reason, message, lastHeartbeatTime: now, lastTransitionTime: since };
  });
  const others = before.filter(({ type }) => !own.some((condition) => condition.type === type));
  return {
    addresses: [
      ...addresses
        .filter((address) => isIP(address) !== 0)
        .map((address) => ({ type: 'InternalIP', address })),
      { type: 'Hostname', address: name },
    ],
    capacity: { ...quantitiesOf(capacity), ...countsOf('capacity') },
    allocatable: { ...quantitiesOf(allocatable), ...countsOf('allocatable') },
    conditions: [...others, ...own],
    daemonEndpoints: { kubeletEndpoint: { Port: observation.metricsPort ?? observation.port } },
    nodeInfo: {
      architecture: observation.architecture,
      operatingSystem: 'linux',
      osImage: observation.osImage,
      bootID: observation.bootId,
      machineID: observation.machineId,
      systemUUID: observation.machineId,
      kernelVersion: observation.kernelVersion,
      containerRuntimeVersion: observation.containerRuntime,
      kubeletVersion: observation.kubeletVersion,
      kubeProxyVersion: '',
    },
    declaredFeatures,
  };
}

/** The API and schedulers look for these names before they let a pod use such a feature. Sorted. */
const declaredFeatures = [
  'InPlacePodLevelResourcesVerticalScaling',
  'InPlacePodVerticalScalingInitContainers',
  'RestartAllContainersOnContainerExits',
];

/** Writes the capacity as quantities. Memory and storage are in Ki, as in a kubelet's report. */
export function quantitiesOf({
  cpus,
  memoryBytes,
  storageBytes,
  pods,
  hugePageBytes = {},
}: NodeCapacity): Readonly<Record<string, string>> {
  const kibibytes = (bytes: number): string => `${Math.floor(bytes / 1024)}Ki`;
  const cpu = canonicalQuantity(`${Math.round(cpus * 1000)}m`) ?? String(cpus);
  const storage = kibibytes(storageBytes);
  const hugePages = Object.entries(hugePageBytes).map(([name, bytes]) => [name, kibibytes(bytes)]);
  return {
    cpu,
    'ephemeral-storage': storage,
    memory: kibibytes(memoryBytes),
    pods: String(pods),
    ...Object.fromEntries(hugePages),
  };
}

function isReady({ conditions }: NodeObservation): boolean {
  return conditions.some(({ type, holds }) => type === 'Ready' && holds);
}
