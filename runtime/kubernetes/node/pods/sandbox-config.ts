/** Creates the configuration of a pod's sandbox for the container engine. (pkg/kubelet/kuberuntime) Pure. */
import { dockerRulesOf } from '../../api/docker-rules.ts';
import type { Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { DnsSettings } from '../../network/dns/machine-dns.ts';
import { dottedSysctl } from '../admission/refuse-pod.ts';
import { cgroupOf } from '../container/pod-groups.ts';
import { namespacesOf, supplementalGroupsOf } from '../container/security.ts';
import { resolverSysctls } from '../docker/resolver.ts';
import { type CriDraft, cri } from '../engine/cri-messages.ts';
import { allContainersOf, type ObservedSandbox } from '../plan/observed.ts';
import { hostnamesOf, maxHostname, wantedHostname } from './hosts-file.ts';
import { graceAnnotation, labelsOfPod } from './labels.ts';
import { groupAnnotation } from './shim-groups.ts';

export type SandboxIdentity = Pick<ObservedSandbox, 'attempt' | 'shimGroup'>;

export function sandboxConfig(
  pod: Pod,
  { attempt, shimGroup }: SandboxIdentity,
  logDirectory: string,
  dnsConfig: DnsSettings,
): CriDraft<'PodSandboxConfig'> {
  const { name = '', namespace = '', uid = '', annotations = {} } = pod.metadata ?? {};
  const spec: PodSpec = pod.spec ?? { containers: [] };
  const { securityContext = {} } = spec;
  const hostname = wantedHostname(pod);
  const docker = dockerRulesOf(pod);
  return {
    metadata: { name, namespace, uid, attempt },
    hostname: hostname.length > maxHostname ? hostnamesOf(pod).short : hostname,
    logDirectory,
    dnsConfig,
    labels: { ...pod.metadata?.labels, ...labelsOfPod(pod) },
    annotations: {
      ...annotations,
      [groupAnnotation]: shimGroup ?? uid,
      [graceAnnotation]: String(spec.terminationGracePeriodSeconds ?? 30),
    },
    linux: {
      cgroupParent: cgroupOf(spec, uid),
      sysctls: {
        ...(docker && !spec.hostNetwork && resolverSysctls),
        ...Object.fromEntries(
          (securityContext.sysctls ?? []).map((one) => [dottedSysctl(one.name), one.value]),
        ),
        ...docker?.sysctls,
      },
      securityContext: {
        namespaceOptions: namespacesOf(spec),
        supplementalGroups: supplementalGroupsOf(spec).map(Number),
        privileged: allContainersOf(pod).some((one) => one.securityContext?.privileged === true),
        seccomp: { profileType: cri.securityProfile.runtimeDefault },
      },
    },
  };
}
