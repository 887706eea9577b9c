/** Trivet's support for the fields of a pod, except those of its containers and volumes. Pure. */
import { featureOff, type SupportTable } from './support.ts';

export const podFields: SupportTable = {
  Pod: { implemented: 'metadata spec status' },
  PodSpec: {
    implemented: `volumes initContainers containers ephemeralContainers restartPolicy
      terminationGracePeriodSeconds activeDeadlineSeconds dnsPolicy nodeSelector
      serviceAccountName serviceAccount automountServiceAccountToken nodeName hostNetwork
      hostPID hostIPC shareProcessNamespace securityContext imagePullSecrets hostname
      subdomain affinity schedulerName tolerations hostAliases priorityClassName priority
      dnsConfig readinessGates runtimeClassName enableServiceLinks preemptionPolicy overhead
      topologySpreadConstraints setHostnameAsFQDN os schedulingGates`,
    warned: [
      featureOff('hostUsers', 'UserNamespacesSupport', (value) => value === false),
      featureOff('resourceClaims', 'DynamicResourceAllocation'),
      featureOff('resources', 'PodLevelResources'),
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
      initContainerStatuses containerStatuses qosClass ephemeralContainerStatuses`,
    warned: [
      featureOff('resize', 'InPlacePodVerticalScaling'),
      featureOff('resourceClaimStatuses', 'DynamicResourceAllocation'),
    ],
  },
  PodCondition: { implemented: 'type status lastProbeTime lastTransitionTime reason message' },
  HostIP: { implemented: 'ip' },
  PodIP: { implemented: 'ip' },
  ContainerStatus: {
    implemented: 'name state lastState ready restartCount image imageID containerID started volumeMounts',
    warned: [
      featureOff('allocatedResources resources', 'InPlacePodVerticalScaling'),
      featureOff('user', 'SupplementalGroupsPolicy'),
      featureOff('allocatedResourcesStatus', 'ResourceHealthStatus'),
    ],
  },
  ContainerState: { implemented: 'waiting running terminated' },
  ContainerStateWaiting: { implemented: 'reason message' },
  ContainerStateRunning: { implemented: 'startedAt' },
  ContainerStateTerminated: {
    implemented: 'exitCode signal reason message startedAt finishedAt containerID',
  },
  VolumeMountStatus: { implemented: 'name mountPath readOnly recursiveReadOnly' },
  RollingUpdateStatefulSetStrategy: {
    implemented: 'partition',
    warned: [featureOff('maxUnavailable', 'MaxUnavailableStatefulSet')],
  },
};
