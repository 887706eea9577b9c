/**
 * Removes fields of features that are off by default. The client gets no error for them.
 * (pkg/api/pod/util.go, dropDisabledFields; pkg/features) Pure.
 */
import type {
  Container,
  ContainerStatus,
  PodSpec,
  PodStatus,
  Volume,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { each, withChanged, withoutDisabled } from '../../meta/set-defaults.ts';

export function removeDisabledFields(spec: PodSpec): PodSpec {
  return withChanged(withoutDisabled(spec, 'schedulingGroup'), {
    containers: each(cleanContainer<Container>),
    initContainers: each(cleanContainer<Container>),
    ephemeralContainers: each(cleanContainer),
    volumes: each(cleanVolume),
  });
}

export function removeDisabledStatus(status: PodStatus): PodStatus {
  return withChanged(withoutDisabled(status, 'nodeAllocatableResourceClaimStatuses'), {
    containerStatuses: each(cleanContainerStatus),
    initContainerStatuses: each(cleanContainerStatus),
    ephemeralContainerStatuses: each(cleanContainerStatus),
  });
}

function cleanContainer<T extends Container>(container: T): T {
  return withChanged<Container>(container, {
    lifecycle: ({ stopSignal, ...hooks }) =>
      stopSignal !== undefined && Object.keys(hooks).length === 0 ? undefined : hooks,
  }) as T;
}

function cleanVolume(volume: Volume): Volume {
  return withChanged(volume, {
    projected: (source) =>
      withChanged(source, {
        sources: each((one) => withoutDisabled(one, 'clusterTrustBundle', 'podCertificate')),
      }),
  });
}

function cleanContainerStatus(status: ContainerStatus): ContainerStatus {
  return withChanged(status, { volumeMounts: each((mount) => withoutDisabled(mount, 'volumeStatus')) });
}
