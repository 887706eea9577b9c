/** Sets up the volumes of a pod, and then starts its sandbox in a cgroup with the pod's limits. */
import { chmodSync, mkdirSync } from 'node:fs';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { readMachineDns } from '../../network/dns/machine-dns.ts';
import { podDns } from '../../network/dns/pod-dns.ts';
import { ConfigError } from '../container/config-error.ts';
import { groupsFor } from '../container/pod-groups.ts';
import { withProcessLimits } from '../container/process-limits.ts';
import type { CriDraft } from '../engine/cri-messages.ts';
import type { PodParts } from '../pod-parts.ts';
import { maxHostname, wantedHostname } from './hosts-file.ts';
import { podPathsOf } from './paths.ts';
import { type SandboxIdentity, sandboxConfig } from './sandbox-config.ts';
import { StartError } from './start-error.ts';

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
  const groups = machine.hasUnifiedGroups ? groupsFor(pod, parts.pods(), allocatable) : [];
  const shimGroup = await parts.shimGroups.join(pod);
  const config = sandboxOnThisMachine(pod, { attempt, shimGroup }, paths.logs, dnsAddress);
  try {
    if (wantedHostname(pod).length > maxHostname)
      throw new ConfigError(
        `the FQDN ${wantedHostname(pod)} is too long for setHostnameAsFQDN: shorten it to ${maxHostname} characters`,
      );
    for (const group of withProcessLimits(groups, machine)) await ask({ operation: 'makeCgroup', ...group });
    await parts.ceilings?.limit(pod);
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
