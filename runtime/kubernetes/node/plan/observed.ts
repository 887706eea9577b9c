/** The observed state of a pod: its object in the API, and its containers in the container engine. */

import type { Container, ContainerStatus, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Sizing } from '../resize/pod-size.ts';

/** The environment that the containers of a pod share: the network, process namespaces and the cgroup. */
export interface ObservedSandbox {
  readonly id: string;
  /** The number of this sandbox. The pod's newest sandbox has the highest number. */
  readonly attempt: number;
  /** Names the shim that runs the containers of this sandbox (`pods/shim-groups.ts`). */
  readonly shimGroup?: string | undefined;
  readonly isReady: boolean;
  /** The pod's addresses; empty if the pod uses the host's network. */
  readonly addresses: readonly string[];
}

export interface ObservedContainer {
  readonly id: string;
  readonly name: string;
  readonly sandboxId: string;
  /** The number of restarts up to this run: 0 for the first run. */
  readonly restarts: number;
  /** The number of consecutive short runs before this run (`restarts.ts`). */
  readonly shortRuns: number;
  /** `created` means that the container has not started yet. */
  readonly state: 'created' | 'running' | 'exited';
  /** Set while the start that an earlier agent has asked for may still go on. */
  readonly mayStartWithinMilliseconds?: number;
  readonly exitCode: number;
  /** The engine's reason for the end, for example `OOMKilled`; '' if there is none. */
  readonly reason: string;
  readonly message: string;
  /** The wall-clock times of the start and the end; 0 if the container has not started, or not ended. */
  readonly startedMs: number;
  readonly finishedMs: number;
  /** The duration of an ended run; 0 if the container's program is missing. */
  readonly ranMilliseconds: number;
  /** The time since the agent noticed that the container has ended. Measured with a monotonic clock. */
  readonly endedForMilliseconds: number;
  /** The image's name and its ID. */
  readonly image: string;
  readonly imageId: string;
  /** The image in the pod's specification at the time when the container was created. */
  readonly wantedImage: string;
  /** Whether the node ended this run in order to start a new one. The exit code then does not count. */
  readonly mustRestart?: boolean;
  /** Whether the program has done its work, and never runs again in this pod (`docker/finished-runs.ts`). */
  readonly isFinished?: boolean;
  /** Whether this run began before the last restart of all containers (`plan-restart-all.ts`). */
  readonly isSuperseded?: boolean;
  /** The `fixedAmounts` with which the container was created. */
  readonly fixedAmounts?: string | undefined;
  /** The devices with names that it was given, as `NamedDevices` has described them. Absent without any. */
  readonly devices?: ReadonlyMap<string, string>;
  /** Whether one of these was unplugged, or may no longer be used. */
  readonly hasLostDevice?: boolean;
}

/** The results of a container's probes. A container without a probe counts as started, alive and ready. */
export interface ProbeResults {
  readonly started: boolean;
  readonly alive: boolean;
  readonly ready: boolean;
  /** Only for a port check: whether it has passed. */
  readonly isListening?: boolean;
}

/** The state of a container's `postStart` hook. */
export type StartHookState = 'running' | 'failed';

/** The reason why a container could not be started. */
export interface StartProblem {
  /** For example `ErrImagePull` or `CreateContainerConfigError`. */
  readonly reason: string;
  readonly message: string;
  /** Milliseconds until the next try. */
  readonly againInMilliseconds: number;
}

/** The reason why a node ends a pod. The pod's status shows `reason` and `message`. */
export interface PodEnd {
  /** For example `Evicted`. */
  readonly reason: string;
  readonly message: string;
  /** Null: the pod's own grace period applies. */
  readonly graceSeconds: number | null;
}

export interface ObservedPod {
  /** With the resources that this node has allocated, which can differ from those in the API. */
  readonly pod: Pod;
  /** Undefined under a version of Kubernetes that cannot resize pods. */
  readonly sizing?: Sizing | undefined;
  readonly sandboxes: readonly ObservedSandbox[];
  /** All containers of the pod, including those from earlier runs and earlier sandboxes. */
  readonly containers: readonly ObservedContainer[];
  /** Whether the pod has a directory on this node. */
  readonly hasFiles: boolean;
  /** Whether the pod's directory still has volumes. */
  readonly hasVolumes: boolean;
  /** By container ID. */
  readonly probes: ReadonlyMap<string, ProbeResults>;
  /** By container ID. Without an entry, the container has no `postStart` hook, or the hook has succeeded. */
  readonly startHooks: ReadonlyMap<string, StartHookState>;
  /** By the container's name; '' for the sandbox. */
  readonly problems: ReadonlyMap<string, StartProblem>;
  /**
   * Milliseconds until the files of the pod's volumes must be updated: 0 if a ConfigMap or Secret has
   * changed, otherwise the time until a token must be renewed. Null if the files need no update.
   */
  readonly refreshInMilliseconds: number | null;
  /** Set if this node has decided to end the pod, for example because memory is short. */
  readonly end: PodEnd | null;
  /** Milliseconds until the pod's deadline; null if it has none. */
  readonly deadlineInMilliseconds: number | null;
}

export function newestSandbox({ sandboxes }: ObservedPod): ObservedSandbox | null {
  return sandboxes.reduce<ObservedSandbox | null>(
    (newest, one) => (newest === null || one.attempt > newest.attempt ? one : newest),
    null,
  );
}

/** Returns the last run of the container with this name; null if it never ran. */
export function lastRun(containers: readonly ObservedContainer[], name: string): ObservedContainer | null {
  return containers.reduce<ObservedContainer | null>(
    (last, one) => (one.name === name && (last === null || one.restarts > last.restarts) ? one : last),
    null,
  );
}

/** Returns whether a running container has passed its startup probe and its `postStart` hook. */
export function hasStarted({ probes, startHooks }: ObservedPod, { id }: ObservedContainer): boolean {
  return (probes.get(id)?.started ?? true) && !startHooks.has(id);
}

/** Returns the address at which this node reaches the pod. With `hostNetwork`, this is the node's address. */
export function addressOf(
  { pod, sandboxes }: Pick<ObservedPod, 'pod' | 'sandboxes'>,
  hostAddresses: readonly string[],
): string {
  const own = sandboxes.find(({ isReady }) => isReady)?.addresses ?? [];
  return (pod.spec?.hostNetwork === true ? hostAddresses : own)[0] ?? '127.0.0.1';
}

export function allContainersOf({ spec }: Pod): readonly Container[] {
  const { containers = [], initContainers = [], ephemeralContainers = [] } = spec ?? {};
  return [...initContainers, ...containers, ...ephemeralContainers];
}

/** Returns the status that the API has for a container. */
export function reportedStatus({ status = {} }: Pod, name: string): ContainerStatus | undefined {
  const { containerStatuses = [], initContainerStatuses = [], ephemeralContainerStatuses = [] } = status;
  const all = [...containerStatuses, ...initContainerStatuses, ...ephemeralContainerStatuses];
  return all.find((one) => one.name === name);
}

/** Returns whether an init container keeps running beside the pod's other containers. */
export function isSidecar({ restartPolicy }: Container): boolean {
  return restartPolicy === 'Always';
}

export type ContainerRole = 'init' | 'sidecar' | 'main' | 'ephemeral';

export function roleOf({ spec }: Pod, name: string): ContainerRole {
  const init = spec?.initContainers?.find((one) => one.name === name);
  if (init !== undefined) return isSidecar(init) ? 'sidecar' : 'init';
  return spec?.ephemeralContainers?.some((one) => one.name === name) ? 'ephemeral' : 'main';
}
