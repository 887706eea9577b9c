/** Trivet's support for the fields of a pod, except those of its containers and volumes. Pure. */
import { featureOff, refusedInPods, type SupportTable } from './support.ts';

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
      {
        fields: 'hostUsers',
        text: refusedInPods.hostUsers,
        when: (value) => value === false,
        warnsInTemplates: true,
      },
      { fields: 'resourceClaims', text: refusedInPods.resourceClaims, warnsInTemplates: true },
    ],
    warned: [featureOff('schedulingGroup', 'GenericWorkload')],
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
      {
        fields: 'resourceClaimStatuses extendedResourceClaimStatus',
        text: 'has no effect, because Trivet does not allocate devices to claims',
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
      { fields: 'user allocatedResourcesStatus', text: "Trivet's nodes do not report this" },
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
