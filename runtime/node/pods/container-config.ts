/**
 * Creates the configuration of a container for the container engine.
 * (pkg/kubelet/kuberuntime: generateContainerConfig) Pure.
 */
import type { Container, Pod, VolumeMount } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { expand } from '../container/expansion.ts';
import { type Machine, resourcesOf } from '../container/resources.ts';
import { securityOf } from '../container/security.ts';
import { type CriDraft, cri } from '../engine/cri-messages.ts';
import type { Image } from '../images/provide-image.ts';
import { showsObjects } from '../volumes/source-names.ts';
import { labelsOfContainer, shortRunsAnnotation, wantedImageAnnotation } from './labels.ts';
import { logPath, type PodPlaces } from './places.ts';

export interface ContainerStart {
  readonly pod: Pod;
  readonly container: Container;
  readonly restarts: number;
  readonly shortRuns: number;
  readonly image: Image;
  readonly environment: ReadonlyMap<string, string>;
  readonly places: PodPlaces;
  /** For each mount, its source directory or file on the node. */
  readonly sources: ReadonlyMap<VolumeMount, string>;
  readonly machine: Machine;
}

const propagations: Readonly<Record<string, number>> = {
  None: cri.mountPropagation.private,
  HostToContainer: cri.mountPropagation.hostToContainer,
  Bidirectional: cri.mountPropagation.bidirectional,
};

export function containerConfig(start: ContainerStart): CriDraft<'ContainerConfig'> {
  const { pod, container, restarts, image, environment } = start;
  const { name, command = [], args = [], workingDir = '' } = container;
  const spec = pod.spec ?? { containers: [] };
  const user = { uid: image.uid === null ? null : Number(image.uid.value), username: image.username };
  const { supplementalGroups, runAsUser, runAsGroup, ...security } = securityOf(spec, container, user);
  return {
    metadata: { name, attempt: restarts },
    image: { image: image.id, userSpecifiedImage: container.image },
    command: command.map((word) => expand(word, environment)),
    args: args.map((word) => expand(word, environment)),
    workingDir,
    envs: [...environment].map(([key, value]) => ({ key, value })),
    mounts: mountsOf(start),
    labels: labelsOfContainer(pod, name),
    annotations: {
      [shortRunsAnnotation]: String(start.shortRuns),
      [wantedImageAnnotation]: container.image ?? '',
    },
    logPath: logPath(name, restarts),
    stdin: container.stdin ?? false,
    stdinOnce: container.stdinOnce ?? false,
    tty: container.tty ?? false,
    linux: {
      resources: resourcesOf(spec, container, start.machine),
      securityContext: {
        ...security,
        supplementalGroups: supplementalGroups.map(Number),
        runAsUser: runAsUser && { value: Number(runAsUser.value) },
        runAsGroup: runAsGroup && { value: Number(runAsGroup.value) },
      },
    },
  };
}

function mountsOf({
  pod,
  container,
  restarts,
  places,
  sources,
}: ContainerStart): readonly CriDraft<'Mount'>[] {
  // Volumes whose files come from the API are read-only. Otherwise, a container could put a link into such a
  // volume, and another container's mount would follow the link out of the volume.
  const unwritable = new Set(
    (pod.spec?.volumes ?? [])
      .filter((one) => showsObjects(one) || one.persistentVolumeClaim?.readOnly)
      .map(({ name }) => name),
  );
  const mounts = (container.volumeMounts ?? []).map((mount) => ({
    containerPath: mount.mountPath,
    hostPath: sources.get(mount) ?? '',
    readonly: mount.readOnly === true || unwritable.has(mount.name),
    propagation: propagations[mount.mountPropagation ?? 'None'] ?? cri.mountPropagation.private,
  }));
  const isMounted = (path: string): boolean => mounts.some(({ containerPath }) => containerPath === path);
  const message = container.terminationMessagePath ?? '/dev/termination-log';
  const own = [
    ...(pod.spec?.hostNetwork ? [] : [{ containerPath: '/etc/hosts', hostPath: places.hostsFile }]),
    { containerPath: message, hostPath: places.terminationMessage(container.name, restarts) },
  ];
  return [...mounts, ...own.filter(({ containerPath }) => !isMounted(containerPath))];
}
