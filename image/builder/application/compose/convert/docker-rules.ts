/** Tells the node what Docker would do for the services of a pod, and no field of a pod can say. Pure. */
import { isIP } from 'node:net';
import { objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import {
  type ContainerRules,
  type DockerRules,
  hostsName,
  namespacedSysctl,
  ulimitNames,
} from '../../../../../runtime/kubernetes/api/docker-rules.ts';
import { safeSysctls } from '../../../../../runtime/kubernetes/node/admission/refuse-pod.ts';
import { type Conversion, unlessEmpty } from './conversion.ts';
import {
  dependenciesOf,
  healthy,
  isReplicated,
  type Member,
  type PodGroup,
  servicesNeededBy,
  sidecarsOf,
} from './pod-groups.ts';
import { httpsOf } from './ports.ts';
import { checkedPorts } from './probes.ts';
import { namesOf } from './service-names.ts';

export function dockerRulesFor(
  conversion: Conversion,
  group: PodGroup,
  groups: ReadonlyMap<string, PodGroup>,
): DockerRules {
  const { leader, members, isJob, hasHostNetwork } = group;
  const { hostname, domainname } = leader.service;
  const full = domainname ? `${hostname ?? group.name}.${domainname}` : hostname;
  // The names of several replicas must lead to all of them.
  const shared = isJob || isReplicated(leader.service) ? [] : namesOf(conversion, group);
  const ownNames = hasHostNetwork ? [] : [...new Set([full, full?.split('.')[0], ...shared])];
  const rulesOf = (member: Member): ContainerRules => ({
    mayFinish: (!isJob && mayFinish(conversion, member, group)) || undefined,
    hasPortCheck: (!isJob && checkedPorts(member).length > 0) || undefined,
    needsNewNetwork: (member === leader && !hasHostNetwork && changesNetwork(member)) || undefined,
    ulimits: unlessEmpty(ulimitsOf(conversion, member)),
  });
  return {
    ownNames: unlessEmpty(ownNames.flatMap((one) => (one !== undefined && hostsName.test(one) ? one : []))),
    nodeNames: unlessEmpty(extraHostsOf(conversion, leader).flatMap(({ name, ip }) => (ip ? [] : name))),
    dependsOn: unlessEmpty(servicesNeededBy(group, groups)),
    sysctls: unlessEmpty(
      Object.fromEntries(sysctlsOf(conversion, group).filter(([name]) => !safeSysctls.has(name))),
    ),
    containers: Object.fromEntries(members.map((member) => [objectName(member.key), rulesOf(member)])),
  };
}

function changesNetwork({ service: { privileged, cap_add: added = [] } }: Member): boolean {
  return privileged === true || added.some((one) => /^(CAP_)?(NET_ADMIN|ALL)$/i.test(one));
}

/** A server is started again whatever its policy says, because nobody at the site could do that. */
function mayFinish({ project }: Conversion, member: Member, group: PodGroup): boolean {
  const { restart = 'no', deploy, ports = [] } = member.service;
  const policy = deploy?.restart_policy ? (deploy.restart_policy.condition ?? 'any') : restart;
  const isServer =
    ports.length > 0 ||
    httpsOf(member) !== null ||
    sidecarsOf(group).includes(member) ||
    Object.values(project.services).some((other) => dependenciesOf(other, healthy).includes(member.key));
  return !isServer && !['always', 'unless-stopped', 'any'].includes(policy);
}

function ulimitsOf(conversion: Conversion, { at, service }: Member): ContainerRules['ulimits'] & object {
  const entries = Object.entries(service.ulimits ?? {}).flatMap(([name, value]) => {
    const given = typeof value === 'object' ? value : { soft: value, hard: value };
    const [soft = NaN, hard = NaN] = ['soft', 'hard'].map((key) =>
      Number(Reflect.get(given ?? {}, key) ?? NaN),
    );
    const isValid = [soft, hard].every((one) => Number.isSafeInteger(one) && one >= -1);
    const place = [...at, 'ulimits', name];
    if (!ulimitNames.includes(name)) conversion.refuse(place, `use one of ${ulimitNames.join(', ')}.`);
    else if (!isValid || (hard !== -1 && (soft === -1 || soft > hard)))
      conversion.refuse(
        place,
        'write a whole number, or "soft" and a "hard" that is not lower. -1 means no limit.',
      );
    else return [[name, { soft, hard }] as const];
    return [];
  });
  return Object.fromEntries(entries);
}

export function sysctlsOf(conversion: Conversion, { members, hasHostNetwork }: PodGroup): [string, string][] {
  const hasHostIpc = members.some(({ service }) => service.ipc === 'host');
  return members.flatMap(({ at, service }) =>
    Object.entries(service.sysctls ?? {}).filter(([name]) => {
      const isOwn = namespacedSysctl.test(name) && !(name.startsWith('net.') ? hasHostNetwork : hasHostIpc);
      if (!isOwn)
        conversion.warn(
          [...at, 'sysctls', name],
          'has no effect, because it would change the whole machine. Set it under "kernel.sysctls" in the recipe.',
        );
      return isOwn;
    }),
  );
}

/** `ip` is null for `host-gateway`, which stands for the pod's node. */
export function extraHostsOf(conversion: Conversion, { at, service }: Member) {
  return (service.extra_hosts ?? []).flatMap((item) => {
    const [, name = '', ip = ''] = /^([^=]+)=\[?(.*?)\]?$/.exec(item) ?? [];
    if (isIP(ip) !== 0 || (ip === 'host-gateway' && hostsName.test(name)))
      return { name: name.toLowerCase(), ip: isIP(ip) === 0 ? null : ip };
    conversion.refuse([...at, 'extra_hosts'], `${item} needs an IP address, or host-gateway.`);
    return [];
  });
}
