/**
 * Removes fields of features that are off by default in the served release. The client gets no error for
 * them. (pkg/api/pod/util.go, dropDisabledFields; pkg/features) Pure.
 */
import { since } from '../../../../../base/kubernetes-release.ts';
import type {
  Container,
  ContainerStatus,
  PodSpec,
  PodStatus,
  Volume,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { each, stillOff, withChanged, withoutDisabled } from '../../meta/set-defaults.ts';

export function removeDisabledFields(spec: PodSpec): PodSpec {
  const kept = withoutDisabled(spec, {
    hostUsers: 33,
    resourceClaims: 34,
    resources: 34,
    schedulingGroup: stillOff,
  });
  return withChanged(kept, {
    containers: each(cleanContainer<Container>),
    initContainers: each(cleanContainer<Container>),
    ephemeralContainers: each(cleanContainer),
    volumes: each(cleanVolume),
    securityContext: (context) =>
      withoutDisabled(context, { supplementalGroupsPolicy: 33, seLinuxChangePolicy: 33 }),
  });
}

export function removeDisabledStatus(status: PodStatus): PodStatus {
  const firstMinors = {
    resize: 33,
    resourceClaimStatuses: 34,
    nodeAllocatableResourceClaimStatuses: stillOff,
  };
  return withChanged(withoutDisabled(status, firstMinors), {
    containerStatuses: each(cleanContainerStatus),
    initContainerStatuses: each(cleanContainerStatus),
    ephemeralContainerStatuses: each(cleanContainerStatus),
  });
}

function cleanContainer<T extends Container>(container: T): T {
  return withChanged(withoutDisabled<Container>(container, { resizePolicy: 33 }), {
    resources: (resources) => withoutDisabled(resources, { claims: 34 }),
    lifecycle: ({ stopSignal, ...hooks }) =>
      stopSignal !== undefined && Object.keys(hooks).length === 0 ? undefined : hooks,
    // Like kube-apiserver, set this field to its default instead of removing it.
    securityContext: (context) =>
      context.procMount === undefined || since(33) ? context : { ...context, procMount: 'Default' },
  }) as T;
}

function cleanVolume(volume: Volume): Volume {
  const firstMinors = { clusterTrustBundle: stillOff, podCertificate: stillOff };
  return withChanged(volume, {
    projected: (source) => withChanged(source, { sources: each((one) => withoutDisabled(one, firstMinors)) }),
  });
}

function cleanContainerStatus(status: ContainerStatus): ContainerStatus {
  const firstMinors = { allocatedResources: 33, resources: 33, user: 33, allocatedResourcesStatus: 36 };
  return withChanged(withoutDisabled(status, firstMinors), {
    volumeMounts: each((mount) => withoutDisabled(mount, { volumeStatus: stillOff })),
  });
}
