/**
 * Creates the configuration of a container for the container engine.
 * (pkg/kubelet/kuberuntime: generateContainerConfig) Pure.
 */

import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { expandAll } from '../container/expansion.ts';
import { hugePageLimits, type Machine, resourcesOf, withPodLimits } from '../container/resources.ts';
import { type SecurityOptions, securityOf } from '../container/security.ts';
import type { CriDraft } from '../engine/cri-messages.ts';
import type { Image } from '../images/provide-image.ts';
import { fixedAmounts } from '../resize/pod-size.ts';
import {
  fixedAmountsAnnotation,
  labelsOfContainer,
  shortRunsAnnotation,
  wantedImageAnnotation,
} from './labels.ts';
import { logPath, type PodPaths } from './paths.ts';

export interface ContainerStart extends SecurityOptions {
  readonly pod: Pod;
  readonly container: Container;
  readonly restarts: number;
  readonly shortRuns: number;
  readonly image: Image;
  readonly environment: ReadonlyMap<string, string>;
  readonly paths: PodPaths;
  /** The mounts and block devices of the container's volumes. */
  readonly mounts: readonly CriDraft<'Mount'>[];
  readonly devices: readonly CriDraft<'Device'>[];
  readonly machine: Machine;
  /** The CPUs that the container may use. Default: those of its pod. */
  readonly cpuset?: string | undefined;
  /** The node's resources for pods. The container's use of its huge pages is limited. */
  readonly allocatable: Readonly<Record<string, string>>;
}

export function containerConfig(start: ContainerStart): CriDraft<'ContainerConfig'> {
  const { pod, container, restarts, image, environment } = start;
  const { name, command = [], args = [], workingDir = '' } = container;
  const spec = pod.spec ?? { containers: [] };
  const user = { uid: image.uid === null ? null : Number(image.uid.value), username: image.username };
  const { supplementalGroups, runAsUser, runAsGroup, ...security } = securityOf(spec, container, user, start);
  return {
    metadata: { name, attempt: restarts },
    image: { image: image.id, userSpecifiedImage: container.image },
    command: expandAll(command, environment),
    args: expandAll(args, environment),
    workingDir,
    envs: [...environment].map(([key, value]) => ({ key, value })),
    mounts: mountsOf(start),
    devices: start.devices,
    labels: labelsOfContainer(pod, name),
    annotations: {
      [shortRunsAnnotation]: String(start.shortRuns),
      [wantedImageAnnotation]: container.image ?? '',
      ...(container.resizePolicy && { [fixedAmountsAnnotation]: fixedAmounts(pod, container) }),
    },
    logPath: logPath(name, restarts),
    stdin: container.stdin ?? false,
    stdinOnce: container.stdinOnce ?? false,
    tty: container.tty ?? false,
    linux: {
      resources: {
        ...resourcesOf(spec, container, start.machine),
        ...(start.cpuset && { cpusetCpus: start.cpuset }),
        hugepageLimits: hugePageLimits(withPodLimits(spec, container), start.allocatable),
      },
      securityContext: {
        ...security,
        supplementalGroups: supplementalGroups.map(Number),
        runAsUser: runAsUser && { value: Number(runAsUser.value) },
        runAsGroup: runAsGroup && { value: Number(runAsGroup.value) },
      },
    },
  };
}

function mountsOf({ container, restarts, paths, mounts }: ContainerStart): readonly CriDraft<'Mount'>[] {
  const isMounted = (path: string): boolean => mounts.some(({ containerPath }) => containerPath === path);
  const message = (container.terminationMessagePath ?? '/dev/termination-log').replace(/^\/?/, '/');
  const own = [
    { containerPath: '/etc/hosts', hostPath: paths.hostsFile },
    { containerPath: message, hostPath: paths.terminationMessage(container.name, restarts) },
  ];
  return [...mounts, ...own.filter(({ containerPath }) => !isMounted(containerPath))];
}
