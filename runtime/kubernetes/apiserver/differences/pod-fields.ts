/** Trivet's support for the fields of a pod, except those of its containers and volumes. Pure. */
import { featureOff, offUntil, refusedInPods, type SupportTable } from './support.ts';

export const podFields: SupportTable = {
  Pod: { implemented: 'metadata spec status' },
  PodSpec: {
    implemented: `volumes initContainers containers ephemeralContainers restartPolicy
      terminationGracePeriodSeconds activeDeadlineSeconds dnsPolicy nodeSelector
      serviceAccountName serviceAccount automountServiceAccountToken nodeName hostNetwork
      hostPID hostIPC shareProcessNamespace securityContext imagePullSecrets hostname
      subdomain affinity schedulerName tolerations hostAliases priorityClassName priority
      dnsConfig readinessGates runtimeClassName enableServiceLinks preemptionPolicy overhead
      topologySpreadConstraints setHostnameAsFQDN os schedulingGates resources hostnameOverride`,
    refused: [
      { fields: 'hostUsers', text: refusedInPods.hostUsers, when: (value) => value === false, from: 33 },
      { fields: 'resourceClaims', text: refusedInPods.resourceClaims, from: 34 },
    ],
    warned: [
      offUntil(33, 'hostUsers', 'UserNamespacesSupport', (value) => value === false),
      offUntil(34, 'resourceClaims', 'DynamicResourceAllocation'),
      offUntil(34, 'resources', 'PodLevelResources'),
      featureOff('schedulingGroup', 'GenericWorkload'),
    ],
  },
  Affinity: { implemented: 'nodeAffinity podAffinity podAntiAffinity' },
  NodeAffinity: {
    implemented: `requiredDuringSchedulingIgnoredDuringExecution
      preferredDuringSchedulingIgnoredDuringExecution`,
  },
  NodeSelector: { implemented: 'nodeSelectorTerms' },
  NodeSelectorTerm: { implemented: 'matchExpressions matchFields' },
  NodeSelectorRequirement: { implemented: 'key operator values' },
  PreferredSchedulingTerm: { implemented: 'weight preference' },
  PodAffinity: {
    implemented: `requiredDuringSchedulingIgnoredDuringExecution
      preferredDuringSchedulingIgnoredDuringExecution`,
  },
  PodAffinityTerm: {
    implemented: 'labelSelector namespaces topologyKey namespaceSelector matchLabelKeys mismatchLabelKeys',
  },
  WeightedPodAffinityTerm: { implemented: 'weight podAffinityTerm' },
  PodAntiAffinity: {
    implemented: `requiredDuringSchedulingIgnoredDuringExecution
      preferredDuringSchedulingIgnoredDuringExecution`,
  },
  Toleration: { implemented: 'key operator value effect tolerationSeconds' },
  HostAlias: { implemented: 'ip hostnames' },
  PodDNSConfig: { implemented: 'nameservers searches options' },
  PodDNSConfigOption: { implemented: 'name value' },
  PodReadinessGate: { implemented: 'conditionType' },
  TopologySpreadConstraint: {
    implemented: `maxSkew topologyKey whenUnsatisfiable labelSelector minDomains nodeAffinityPolicy
      nodeTaintsPolicy matchLabelKeys`,
  },
  PodOS: { implemented: 'name' },
  PodSchedulingGate: { implemented: 'name' },
  PodStatus: {
    implemented: `phase conditions message reason nominatedNodeName hostIP hostIPs podIP podIPs startTime
      initContainerStatuses containerStatuses qosClass ephemeralContainerStatuses observedGeneration
      resize allocatedResources resources`,
    warned: [
      offUntil(33, 'resize', 'InPlacePodVerticalScaling'),
      offUntil(34, 'resourceClaimStatuses', 'DynamicResourceAllocation'),
      {
        fields: 'resourceClaimStatuses extendedResourceClaimStatus',
        text: 'has no effect, because Trivet does not allocate devices to claims',
        from: 34,
      },
      featureOff('nodeAllocatableResourceClaimStatuses', 'DRANodeAllocatableResources'),
    ],
  },
  PodCondition: {
    implemented: 'type status observedGeneration lastProbeTime lastTransitionTime reason message',
  },
  HostIP: { implemented: 'ip' },
  PodIP: { implemented: 'ip' },
  ContainerStatus: {
    implemented: `name state lastState ready restartCount image imageID containerID started volumeMounts
      allocatedResources resources`,
    warned: [
      offUntil(33, 'allocatedResources resources', 'InPlacePodVerticalScaling'),
      offUntil(33, 'user', 'SupplementalGroupsPolicy'),
      offUntil(36, 'allocatedResourcesStatus', 'ResourceHealthStatus'),
      { fields: 'user allocatedResourcesStatus', text: "Trivet's nodes do not report this", from: 36 },
      featureOff('stopSignal', 'ContainerStopSignals'),
    ],
  },
  ContainerState: { implemented: 'waiting running terminated' },
  ContainerStateWaiting: { implemented: 'reason message' },
  ContainerStateRunning: { implemented: 'startedAt' },
  ContainerStateTerminated: {
    implemented: 'exitCode signal reason message startedAt finishedAt containerID',
  },
  VolumeMountStatus: {
    implemented: 'name mountPath readOnly recursiveReadOnly',
    warned: [featureOff('volumeStatus', 'ImageVolumeWithDigest')],
  },
  RollingUpdateStatefulSetStrategy: {
    implemented: 'partition',
    warned: [featureOff('maxUnavailable', 'MaxUnavailableStatefulSet')],
  },
};
