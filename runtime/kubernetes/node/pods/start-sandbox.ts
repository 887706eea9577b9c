/** Sets up the volumes of a pod, and then starts its sandbox in a cgroup with the pod's limits. */
import { chmodSync, mkdirSync } from 'node:fs';
import { messageOf } from '../../../base/message-of.ts';
import { dockerRulesOf } from '../../api/docker-rules.ts';
import type { Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { type DnsSettings, readMachineDns } from '../../network/dns/machine-dns.ts';
import { podDns } from '../../network/dns/pod-dns.ts';
import { dottedSysctl } from '../admission/refuse-pod.ts';
import { ConfigError } from '../container/config-error.ts';
import { cgroupOf, groupsFor } from '../container/pod-groups.ts';
import { withProcessLimits } from '../container/process-limits.ts';
import { namespacesOf, supplementalGroupsOf } from '../container/security.ts';
import { resolverSysctls } from '../docker/resolver.ts';
import type { CriDraft } from '../engine/cri-messages.ts';
import { cri } from '../engine/cri-messages.ts';
import { allContainersOf, type ObservedSandbox } from '../plan/observed.ts';
import type { PodParts } from '../pod-parts.ts';
import { hostnamesOf, maxHostname, wantedHostname } from './hosts-file.ts';
import { graceAnnotation, labelsOfPod } from './labels.ts';
import { podPathsOf } from './paths.ts';
import { groupAnnotation } from './shim-groups.ts';
import { StartError } from './start-error.ts';

type SandboxIdentity = Pick<ObservedSandbox, 'attempt' | 'shimGroup'>;

/** @throws StartError */
export async function startSandbox(parts: PodParts, pod: Pod, attempt: number): Promise<void> {
  const { engine, apiOrCopy, directories, ask } = parts;
  const { machine, allocatable, dnsAddress } = parts.node();
  const paths = podPathsOf(directories, pod);
  mkdirSync(paths.admittedMark, { recursive: true, mode: 0o750 });
  mkdirSync(paths.logs, { recursive: true });
  // The umask has removed permissions, but log collectors without root rights must be able to read the logs.
  chmodSync(paths.logs, 0o755);
  parts.sources.follow(pod);
  await parts.pluginGate?.(pod);
  await parts.volumes.provide(
    pod,
    await parts.startSources.read(pod, parts.services.lister.all()),
    'sandbox',
  );
  const groups = machine.hasUnifiedGroups ? groupsFor(pod, parts.pods(), allocatable, machine) : [];
  const shimGroup = await parts.shimGroups.join(pod);
  const config = sandboxOnThisMachine(pod, { attempt, shimGroup }, paths.logs, dnsAddress);
  try {
    if (wantedHostname(pod).length > maxHostname)
      throw new ConfigError(
        `the FQDN ${wantedHostname(pod)} is too long for setHostnameAsFQDN: shorten it to ${maxHostname} characters`,
      );
    for (const group of withProcessLimits(groups, machine)) await ask({ operation: 'makeCgroup', ...group });
    await parts.ceilings?.limit(pod);
    await parts.cpus?.prepare(pod);
    const runtimeHandler = await handlerOf(apiOrCopy, pod);
    await parts.startLimit.take(() => engine.runPodSandbox({ config, runtimeHandler }));
  } catch (error) {
    throw new StartError('FailedCreatePodSandBox', `Failed to create pod sandbox: ${messageOf(error)}`);
  }
}

/** Creates the configuration of a sandbox, with the DNS servers for pods of this node. */
export function sandboxOnThisMachine(
  pod: Pod,
  sandbox: SandboxIdentity,
  logDirectory: string,
  dnsAddress: string,
): CriDraft<'PodSandboxConfig'> {
  const { spec = { containers: [] }, metadata } = pod;
  const dns = podDns(spec, metadata?.namespace ?? '', readMachineDns(), dnsAddress);
  return sandboxConfig(pod, sandbox, logDirectory, dns);
}

/** Returns the engine's name for the runtime of the pod's RuntimeClass; '' for the default runtime. */
async function handlerOf(api: ApiClient, { spec }: Pod): Promise<string> {
  const name = spec?.runtimeClassName ?? '';
  if (name === '') return '';
  return String((await api.get({ ...resources.runtimeClasses, namespace: '', name })).handler);
}

/** Creates the configuration of a pod's sandbox for the container engine. (pkg/kubelet/kuberuntime) Pure. */
function sandboxConfig(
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
