/** Finds pods that this node must not run. (pkg/kubelet/sysctl, pkg/kubelet/lifecycle) Pure. */
import { dockerAnnotation, dockerRulesOf } from '../../api/docker-rules.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { hostPortsOf, isSamePort } from '../../apiserver/kinds/core/pods/host-ports.ts';
import { allContainersOf, type PodEnd } from '../plan/observed.ts';

/** Kernel parameters that affect only the pod that sets them, and so cannot harm other pods. */
export const safeSysctls = new Set([
  'kernel.shm_rmid_forced',
  'net.ipv4.ip_local_port_range',
  'net.ipv4.ip_local_reserved_ports',
  'net.ipv4.ip_unprivileged_port_start',
  'net.ipv4.ping_group_range',
  'net.ipv4.tcp_fin_timeout',
  'net.ipv4.tcp_keepalive_intvl',
  'net.ipv4.tcp_keepalive_probes',
  'net.ipv4.tcp_keepalive_time',
  'net.ipv4.tcp_rmem',
  'net.ipv4.tcp_syncookies',
  'net.ipv4.tcp_wmem',
]);

/** @param earlier the other pods of this node that came before this one, and have not ended */
export function refusePod(
  pod: Pod,
  earlier: readonly Pod[],
  allowedSysctls: readonly string[] = [],
): PodEnd | null {
  const spec = pod.spec ?? { containers: [] };
  const { os, hostNetwork, hostIPC, securityContext } = spec;
  if (os !== undefined && os.name !== 'linux')
    return refusal('PodOSNotSupported', `this node runs Linux, and the pod needs ${os.name} (spec.os.name)`);
  const contexts = [spec, ...allContainersOf({ spec })].map((one) => one.securityContext);
  const profile = contexts.map((one) => one?.appArmorProfile).find((one) => one?.type === 'Localhost');
  if (profile !== undefined)
    return refusal(
      'AppArmor',
      `the AppArmor profile "${profile.localhostProfile}" cannot be enforced, because this node has no AppArmor profiles of its own`,
    );
  if (pod.metadata?.annotations?.[dockerAnnotation] !== undefined && dockerRulesOf(pod) === null)
    return refusal(
      'InvalidAnnotation',
      `${dockerAnnotation} is invalid. Take it from "trivet recipe render"`,
    );
  const ofDocker = Object.keys(dockerRulesOf(pod)?.sysctls ?? {});
  for (const name of [
    ...(securityContext?.sysctls ?? []).map((one) => dottedSysctl(one.name)),
    ...ofDocker,
  ]) {
    const isAllowed = allowedSysctls.some((one) =>
      one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : one === name,
    );
    if (!safeSysctls.has(name) && !isAllowed && !ofDocker.includes(name))
      return refusal(
        'SysctlForbidden',
        `the sysctl "${name}" can harm other pods. To allow it, add it to the setting node.allowedSysctls`,
      );
    if (name.startsWith('net.') && hostNetwork === true)
      return refusal('SysctlForbidden', `the sysctl "${name}" is not allowed with hostNetwork`);
    if (/^(kernel|fs\.mqueue)\./.test(name) && hostIPC === true)
      return refusal('SysctlForbidden', `the sysctl "${name}" is not allowed with hostIPC`);
  }
  return refusePorts(pod, earlier);
}

/** Converts `net/ipv4/conf/eth0.1/x` to the form that the engine expects: `net.ipv4.conf.eth0/1.x`. */
export function dottedSysctl(name: string): string {
  return /^[^.]*\//.test(name) ? name.replace(/[./]/g, (sign) => (sign === '.' ? '/' : '.')) : name;
}

/**
 * Refuses a pod whose host port is already in use. The scheduler avoids such conflicts, but a pod with
 * `spec.nodeName` bypasses the scheduler.
 */
function refusePorts({ spec = { containers: [] } }: Pod, earlier: readonly Pod[]): PodEnd | null {
  const wanted = hostPortsOf(spec);
  if (wanted.length === 0) return null;
  for (const { metadata, spec: own = { containers: [] } } of earlier) {
    const taken = hostPortsOf(own).find((one) => wanted.some((port) => isSamePort(port, one)));
    if (taken !== undefined)
      return refusal(
        'NodePorts',
        `the pod ${metadata?.namespace}/${metadata?.name} already uses port ${taken.port}/${taken.protocol} of this node (hostPort)`,
      );
  }
  return null;
}

export function refusal(reason: string, message: string): PodEnd {
  return { reason, message: `Pod was rejected: ${message}`, graceSeconds: null };
}
