/** The permissions of a container, from its `securityContext` and its pod's. (pkg/securitycontext) Pure. */
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { cri } from '../engine/cri-messages.ts';
import { ConfigError } from './config-error.ts';

/**
 * The user in an image's configuration: a UID or a user name. A name can be resolved to a UID only by reading
 * a file in the image.
 */
export interface ImageUser {
  readonly uid: number | null;
  readonly username: string;
}

/** CRI's `SecurityProfile.ProfileType`. */
const profiles: Readonly<Record<string, number>> = { RuntimeDefault: 0, Unconfined: 1, Localhost: 2 };

/**
 * A container could read or change the state of the whole machine through these paths. containerd hides these
 * paths only if the CRI request lists them.
 */
const maskedPaths = [
  '/proc/asound',
  '/proc/acpi',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
];
const readonlyPaths = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'];

export interface SecurityOptions {
  /** The ID of another container whose processes this container can see. */
  readonly targetId?: string;
  /** The directory of the node's seccomp profiles. */
  readonly profileDirectory?: string;
}

export function securityOf(
  spec: PodSpec,
  container: Container,
  user: ImageUser,
  { targetId = '', profileDirectory = '' }: SecurityOptions = {},
) {
  const ofPod = spec.securityContext ?? {};
  const own = container.securityContext ?? {};
  const uid = own.runAsUser ?? ofPod.runAsUser;
  const gid = own.runAsGroup ?? ofPod.runAsGroup;
  requireOtherThanRoot(own.runAsNonRoot ?? ofPod.runAsNonRoot ?? false, uid, user);
  const privileged = own.privileged ?? false;
  const isUnmasked = privileged || own.procMount === 'Unmasked';
  // By default, use the seccomp filter of the engine. It blocks only system calls that ordinary programs do
  // not need. Upstream's kubelet uses no filter by default.
  const { type, localhostProfile = '' } = own.seccompProfile ??
    ofPod.seccompProfile ?? { type: 'RuntimeDefault' };
  return {
    privileged,
    capabilities: {
      addCapabilities: capabilityNames(own.capabilities?.add),
      dropCapabilities: capabilityNames(own.capabilities?.drop),
    },
    namespaceOptions: namespacesOf(spec, targetId),
    ...userOf(uid, gid, user),
    readonlyRootfs: own.readOnlyRootFilesystem ?? false,
    supplementalGroups: supplementalGroupsOf(spec),
    noNewPrivs: own.allowPrivilegeEscalation === false,
    maskedPaths: isUnmasked ? [] : maskedPaths,
    readonlyPaths: isUnmasked ? [] : readonlyPaths,
    seccomp: {
      profileType: privileged ? profiles.Unconfined : (profiles[type] ?? profiles.Unconfined),
      localhostRef: type === 'Localhost' && !privileged ? `${profileDirectory}/${localhostProfile}` : '',
    },
    // Without a profile, the engine uses its default one if the machine has AppArmor.
    apparmor:
      (own.appArmorProfile ?? ofPod.appArmorProfile)?.type === 'Unconfined'
        ? { profileType: profiles.Unconfined }
        : undefined,
  };
}

/**
 * Returns the user and the group of a container. By default, the engine uses the image's user. But the engine
 * refuses a group without a user, so a container with `runAsGroup` gets the image's user explicitly.
 */
function userOf(
  uid: number | bigint | undefined,
  gid: number | bigint | undefined,
  { uid: imageUid, username }: ImageUser,
) {
  const isNamed = uid === undefined && gid !== undefined && imageUid === null && username !== '';
  const value = uid ?? (gid === undefined || isNamed ? undefined : (imageUid ?? 0));
  return {
    runAsUser: value === undefined ? undefined : { value },
    runAsUsername: isNamed ? username : '',
    runAsGroup: gid === undefined ? undefined : { value: gid },
  };
}

export function namespacesOf(
  { hostNetwork, hostPID, hostIPC, shareProcessNamespace }: PodSpec,
  targetId = '',
) {
  const pid = hostPID
    ? cri.namespace.node
    : shareProcessNamespace
      ? cri.namespace.pod
      : cri.namespace.container;
  return {
    network: hostNetwork ? cri.namespace.node : cri.namespace.pod,
    pid: targetId === '' ? pid : cri.namespace.target,
    ipc: hostIPC ? cri.namespace.node : cri.namespace.pod,
    targetId,
  };
}

export function supplementalGroupsOf({ securityContext = {} }: PodSpec): readonly (number | bigint)[] {
  const { supplementalGroups = [], fsGroup } = securityContext;
  return fsGroup === undefined ? supplementalGroups : [...supplementalGroups, fsGroup];
}

/** Removes the prefix `CAP_` from the names of capabilities, because CRI expects them without it. */
function capabilityNames(names: readonly string[] = []): readonly string[] {
  return names.map((name) => name.replace(/^CAP_/i, ''));
}

function requireOtherThanRoot(isRequired: boolean, uid: number | bigint | undefined, user: ImageUser): void {
  if (!isRequired) return;
  if (uid !== undefined) {
    if (Number(uid) === 0) throw new ConfigError("container's runAsUser breaks non-root policy");
    return;
  }
  if (user.uid === null && user.username !== '')
    throw new ConfigError(
      `container has runAsNonRoot and image has non-numeric user (${user.username}), cannot verify user is non-root: set runAsUser to a number`,
    );
  // The engine keeps only 32 bits of the number.
  if ((user.uid ?? 0) % 2 ** 32 === 0)
    throw new ConfigError(
      'container has runAsNonRoot and image will run as root: set runAsUser to a number other than 0',
    );
}
