/**
 * Removes fields of features that are off by default in Kubernetes 1.32. The client gets no error for them.
 * (pkg/api/pod/util.go, dropDisabledFields; pkg/features) Pure.
 */
import type {
  Container,
  ContainerStatus,
  PodSpec,
  PodStatus,
  Volume,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { each, withChanged } from '../../meta/set-defaults.ts';

export function removeDisabledFields(spec: PodSpec): PodSpec {
  // These three fields are for device claims, user namespaces, and resources of the whole pod.
  const { resourceClaims: _, hostUsers: __, resources: ___, ...others } = spec;
  return withChanged<PodSpec>(others as PodSpec, {
    containers: each(cleanContainer<Container>),
    initContainers: each(cleanContainer<Container>),
    ephemeralContainers: each(cleanContainer),
    volumes: each(cleanVolume),
    securityContext: ({ supplementalGroupsPolicy: _, seLinuxChangePolicy: __, ...context }) => context,
  });
}

/** Removes the status fields of features that are off, such as device claims and resizing in place. */
export function removeDisabledStatus(status: PodStatus): PodStatus {
  const { resize: _, resourceClaimStatuses: __, ...others } = status;
  return withChanged<PodStatus>(others, {
    containerStatuses: each(cleanContainerStatus),
    initContainerStatuses: each(cleanContainerStatus),
    ephemeralContainerStatuses: each(cleanContainerStatus),
  });
}

function cleanContainer<T extends Container>(container: T): T {
  const { resizePolicy: _, ...others } = container;
  return withChanged<Container>(others, {
    resources: ({ claims: _, ...resources }) => resources,
    // Like kube-apiserver, set this field to its default instead of removing it.
    securityContext: (context) =>
      context.procMount === undefined ? context : { ...context, procMount: 'Default' },
  }) as T;
}

function cleanVolume(volume: Volume): Volume {
  return withChanged(volume, {
    projected: (source) =>
      withChanged(source, { sources: each(({ clusterTrustBundle: _, ...projection }) => projection) }),
  });
}

function cleanContainerStatus(status: ContainerStatus): ContainerStatus {
  const {
    allocatedResources: _,
    resources: __,
    user: ___,
    allocatedResourcesStatus: ____,
    ...others
  } = status;
  return others;
}
