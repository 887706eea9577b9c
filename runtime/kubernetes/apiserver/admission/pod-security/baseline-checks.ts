/** The checks of the baseline level. (k8s.io/pod-security-admission/policy) Pure. */

import { dockerRulesOf } from '../../../api/docker-rules.ts';
import type { Container, PodSpec, SELinuxOptions } from '../../../api/schemas/generated/types/api-core-v1.ts';
import { appArmorPrefix, seccompOfPod, seccompPrefix } from '../../kinds/core/pods/profile-annotations.ts';
import type { Check } from './checks.ts';
import { containersOf, distinct, nameAll, plural, quoteAll, settersOf, type Violation } from './checks.ts';
import { checkProbeHosts } from './probe-hosts.ts';

export const baselineChecks: readonly Check[] = [
  { since: 0, check: (pod) => checkAppArmor(pod.spec, pod.annotations) },
  { since: 0, replacedSince: 22, check: ({ spec }) => checkCapabilities(spec) },
  { since: 0, check: ({ spec }) => checkHostNamespaces(spec) },
  { since: 0, replacedSince: 0, check: ({ spec }) => checkHostPaths(spec) },
  { since: 0, check: ({ spec }) => checkHostPorts(spec) },
  { since: 34, check: ({ spec }) => checkProbeHosts(spec) },
  { since: 0, check: ({ spec }) => checkPrivileged(spec) },
  { since: 0, check: ({ spec }) => checkProcMount(spec) },
  { since: 0, check: ({ spec }, version) => checkSeLinux(spec, version) },
  {
    since: 0,
    replacedSince: 19,
    check: ({ spec, annotations }, version) =>
      version < 19 ? checkSeccompAnnotations(spec, annotations) : checkSeccomp(spec),
  },
  { since: 0, check: (pod, version) => checkSysctls(pod.spec, pod.annotations, version) },
  { since: 0, check: ({ annotations }) => checkUlimits(annotations) },
  { since: 0, check: ({ spec }) => checkHostProcess(spec) },
];

type Annotations = Readonly<Record<string, string>>;

function checkAppArmor(spec: PodSpec, annotations: Annotations): Violation | null {
  const ofPod = spec.securityContext?.appArmorProfile?.type;
  const bad = containersOf(spec).filter((one) => isBadProfile(one.securityContext?.appArmorProfile?.type));
  const types = bad.map((one) => one.securityContext?.appArmorProfile?.type ?? '');
  const values = distinct([...types, ...(isBadProfile(ofPod) ? [ofPod as string] : [])]);
  const noted = Object.entries(annotations)
    .filter(([key, value]) => key.startsWith(appArmorPrefix) && !isAllowedProfile(value))
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .sort();
  const all = [...values, ...(noted.length === 0 ? [] : [noted.join(', ')])];
  if (all.length === 0) return null;
  const setters = [
    ...(settersOf(isBadProfile(ofPod), bad) === '' ? [] : [settersOf(isBadProfile(ofPod), bad)]),
    ...(noted.length === 0 ? [] : [plural('annotation', noted.length)]),
  ];
  return {
    reason: plural('forbidden AppArmor profile', all.length),
    detail: `${setters.join(' and ')} must not set AppArmor profile type to ${quoteAll(all)}`,
  };
}

function isBadProfile(type: string | undefined): boolean {
  return type !== undefined && type !== 'RuntimeDefault' && type !== 'Localhost';
}

function isAllowedProfile(value: string): boolean {
  return value === '' || value === 'runtime/default' || value.startsWith('localhost/');
}

const usualCapabilities: ReadonlySet<string> = new Set([
  'AUDIT_WRITE',
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'MKNOD',
  'NET_BIND_SERVICE',
  'SETFCAP',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
]);

function checkCapabilities(spec: PodSpec): Violation | null {
  const added = (one: Container): readonly string[] =>
    (one.securityContext?.capabilities?.add ?? []).filter((name) => !usualCapabilities.has(name));
  const bad = containersOf(spec).filter((one) => added(one).length > 0);
  if (bad.length === 0) return null;
  const names = quoteAll(distinct(bad.flatMap(added)));
  return {
    reason: 'non-default capabilities',
    detail: `${nameAll(bad)} must not include ${names} in securityContext.capabilities.add`,
  };
}

function checkHostNamespaces(spec: PodSpec): Violation | null {
  const shared = (['hostIPC', 'hostNetwork', 'hostPID'] as const).filter((name) => spec[name] === true);
  return shared.length === 0 ? null : { reason: 'host namespaces', detail: [...shared].sort().join(', ') };
}

function checkHostPaths({ volumes = [] }: PodSpec): Violation | null {
  const bad = volumes.filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name ?? '');
  if (bad.length === 0) return null;
  return { reason: 'hostPath volumes', detail: `${plural('volume', bad.length)} ${quoteAll(bad)}` };
}

function checkHostPorts(spec: PodSpec): Violation | null {
  const portsOf = (one: Container): readonly string[] =>
    (one.ports ?? []).filter(({ hostPort = 0 }) => hostPort !== 0).map(({ hostPort }) => String(hostPort));
  const bad = containersOf(spec).filter((one) => portsOf(one).length > 0);
  if (bad.length === 0) return null;
  const ports = distinct(bad.flatMap(portsOf));
  const verb = bad.length === 1 ? 'uses' : 'use';
  return {
    reason: 'hostPort',
    detail: `${nameAll(bad)} ${verb} ${plural('hostPort', ports.length)} ${ports.join(', ')}`,
  };
}

function checkPrivileged(spec: PodSpec): Violation | null {
  const bad = containersOf(spec).filter(({ securityContext }) => securityContext?.privileged === true);
  if (bad.length === 0) return null;
  return { reason: 'privileged', detail: `${nameAll(bad)} must not set securityContext.privileged=true` };
}

function checkProcMount(spec: PodSpec): Violation | null {
  const bad = containersOf(spec).filter(
    ({ securityContext }) => (securityContext?.procMount ?? 'Default') !== 'Default',
  );
  if (bad.length === 0) return null;
  const types = distinct(bad.map(({ securityContext }) => securityContext?.procMount ?? ''));
  return {
    reason: 'procMount',
    detail: `${nameAll(bad)} must not set securityContext.procMount to ${quoteAll(types)}`,
  };
}

const seLinuxTypes: ReadonlySet<string> = new Set(['', 'container_t', 'container_init_t', 'container_kvm_t']);

function checkSeLinux(spec: PodSpec, version: number): Violation | null {
  const isBadType = (type: string): boolean =>
    !seLinuxTypes.has(type) && !(version >= 31 && type === 'container_engine_t');
  const isBad = (options: SELinuxOptions | undefined): boolean =>
    options !== undefined &&
    (isBadType(options.type ?? '') || (options.user ?? '') !== '' || (options.role ?? '') !== '');
  const ofPod = spec.securityContext?.seLinuxOptions;
  const bad = containersOf(spec).filter(({ securityContext }) => isBad(securityContext?.seLinuxOptions));
  if (bad.length === 0 && !isBad(ofPod)) return null;
  const all = [ofPod, ...bad.map(({ securityContext }) => securityContext?.seLinuxOptions)];
  const types = distinct(all.map((options) => options?.type ?? '').filter(isBadType));
  const what = [
    ...(types.length === 0 ? [] : [`${plural('type', types.length)} ${quoteAll(types)}`]),
    ...(all.some((options) => (options?.user ?? '') !== '') ? ['user may not be set'] : []),
    ...(all.some((options) => (options?.role ?? '') !== '') ? ['role may not be set'] : []),
  ];
  const setters = settersOf(isBad(ofPod), bad);
  return {
    reason: 'seLinuxOptions',
    detail: `${setters} set forbidden securityContext.seLinuxOptions: ${what.join('; ')}`,
  };
}

function checkSeccompAnnotations(spec: PodSpec, annotations: Annotations): Violation | null {
  const keys = [seccompOfPod, ...containersOf(spec).map(({ name }) => `${seccompPrefix}${name}`)];
  const isGood = (value: string): boolean =>
    value === 'runtime/default' || value === 'docker/default' || value.startsWith('localhost/');
  const bad = distinct(
    keys.flatMap((key) => {
      const value = Object.hasOwn(annotations, key) ? (annotations[key] as string) : null;
      return value === null || isGood(value) ? [] : [`${key}=${JSON.stringify(value)}`];
    }),
  );
  if (bad.length === 0) return null;
  return {
    reason: 'seccompProfile',
    detail: `forbidden ${plural('annotation', bad.length)} ${bad.join(', ')}`,
  };
}

/**
 * Reports seccomp profiles that are not allowed. The restricted level also requires that a profile is set.
 */
export function checkSeccomp(spec: PodSpec): Violation | null {
  const ofPod = spec.securityContext?.seccompProfile?.type;
  const typeOf = (one: Container): string | undefined => one.securityContext?.seccompProfile?.type;
  const bad = containersOf(spec).filter((one) => isBadProfile(typeOf(one)));
  if (bad.length === 0 && !isBadProfile(ofPod)) return null;
  const types = distinct([
    ...bad.map((one) => typeOf(one) ?? ''),
    ...(isBadProfile(ofPod) ? [ofPod ?? ''] : []),
  ]);
  const setters = settersOf(isBadProfile(ofPod), bad);
  return {
    reason: 'seccompProfile',
    detail: `${setters} must not set securityContext.seccompProfile.type to ${quoteAll(types)}`,
  };
}

/** Sysctls that affect only the pod itself, with the first minor version of Kubernetes that allows them. */
const safeSysctls: Readonly<Record<string, number>> = {
  'kernel.shm_rmid_forced': 0,
  'net.ipv4.ip_local_port_range': 0,
  'net.ipv4.tcp_syncookies': 0,
  'net.ipv4.ping_group_range': 0,
  'net.ipv4.ip_unprivileged_port_start': 0,
  'net.ipv4.ip_local_reserved_ports': 27,
  'net.ipv4.tcp_keepalive_time': 29,
  'net.ipv4.tcp_fin_timeout': 29,
  'net.ipv4.tcp_keepalive_intvl': 29,
  'net.ipv4.tcp_keepalive_probes': 29,
  'net.ipv4.tcp_rmem': 32,
  'net.ipv4.tcp_wmem': 32,
};

function checkSysctls(
  { securityContext }: PodSpec,
  annotations: Annotations,
  version: number,
): Violation | null {
  const names = [
    ...(securityContext?.sysctls ?? []).map(({ name }) => name ?? ''),
    ...Object.keys(dockerRulesOf({ metadata: { annotations } })?.sysctls ?? {}),
  ];
  const isSafe = (name: string): boolean => Object.hasOwn(safeSysctls, name) && safeSysctls[name]! <= version;
  const bad = names.filter((name) => !isSafe(name));
  return bad.length === 0 ? null : { reason: 'forbidden sysctls', detail: bad.join(', ') };
}

/** These limits give a program priority over others, as the forbidden capability SYS_NICE does. */
function checkUlimits(annotations: Annotations): Violation | null {
  const containers = Object.values(dockerRulesOf({ metadata: { annotations } })?.containers ?? {});
  const bad = ['nice', 'rtprio'].filter((name) => containers.some(({ ulimits }) => ulimits?.[name]));
  return bad.length === 0 ? null : { reason: 'forbidden ulimits', detail: bad.join(', ') };
}

function checkHostProcess(spec: PodSpec): Violation | null {
  const isPod = spec.securityContext?.windowsOptions?.hostProcess === true;
  const bad = containersOf(spec).filter(
    ({ securityContext }) => securityContext?.windowsOptions?.hostProcess === true,
  );
  if (!isPod && bad.length === 0) return null;
  const setters = settersOf(isPod, bad);
  return {
    reason: 'hostProcess',
    detail: `${setters} must not set securityContext.windowsOptions.hostProcess=true`,
  };
}
