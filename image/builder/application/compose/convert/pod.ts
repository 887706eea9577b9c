/** Turns the services that share a network into the template of a pod. Pure. */
import { isIP } from 'node:net';
import { zone } from '../../../../../runtime/kubernetes/network/dns/zone.ts';
import { safeSysctls } from '../../../../../runtime/kubernetes/node/admission/refuse-pod.ts';
import { accountNumber, containerOf } from './container.ts';
import { type Conversion, unlessEmpty } from './conversion.ts';
import { nameLabel, projectLabel } from './names.ts';
import type { PodGroup } from './pod-groups.ts';
import { type PodInputs, PodVolumes } from './pod-volumes.ts';
import { networkLabels } from './policies.ts';
import { waitForNames } from './scripts.ts';
import { readyName } from './service-names.ts';

const waitSeconds = { healthy: 300, started: 30 };
/** As in Docker. */
const defaultGraceSeconds = 10;
const dnsLabel = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const annotationKey = /^([a-z0-9]([a-z0-9.-]*[a-z0-9])?\/)?[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/;

export function podOf(group: PodGroup, groups: ReadonlyMap<string, PodGroup>, inputs: PodInputs) {
  const { conversion } = inputs;
  const { name, members, hasHostNetwork } = group;
  const services = members.map(({ service }) => service);
  const volumes = new PodVolumes(inputs);
  // The wait comes first, so that a dependency's image is the one that fills a shared volume.
  const waits = waitsOf(conversion, group, groups);
  if (waits.length > 0) volumes.run('wait', null, waitForNames, waits);
  const containers = members.map((member) => containerOf(member, group, volumes, inputs));
  const hostPID = services.some(({ pid }) => pid === 'host') || undefined;
  checkNamespaces(conversion, group, groups);
  return {
    metadata: {
      labels: { [nameLabel]: name, [projectLabel]: 'true', ...networkLabels(group) },
      annotations: unlessEmpty(annotationsOf(conversion, group)),
    },
    spec: {
      automountServiceAccountToken: false,
      // These variables would override settings of many programs, such as REDIS_PORT.
      enableServiceLinks: false,
      hostNetwork: hasHostNetwork || undefined,
      hostPID,
      hostIPC: services.some(({ ipc }) => ipc === 'host') || undefined,
      // The pod's first process then collects zombies, as Docker's init does.
      shareProcessNamespace:
        (!hostPID && services.some(({ init, pid }) => init || pid !== undefined)) || undefined,
      ...namesOf(conversion, group),
      terminationGracePeriodSeconds: Math.ceil(
        Math.max(...services.map((one) => one.stop_grace_period ?? defaultGraceSeconds)),
      ),
      securityContext: {
        supplementalGroups: unlessEmpty(groupsOf(conversion, group)),
        sysctls: unlessEmpty(sysctlsOf(conversion, group)),
      },
      initContainers: unlessEmpty(volumes.initContainers),
      containers,
      volumes: unlessEmpty(volumes.volumes),
    },
  };
}

function waitsOf(
  { site }: Conversion,
  group: PodGroup,
  groups: ReadonlyMap<string, PodGroup>,
): readonly string[] {
  return group.members.flatMap(({ service }) =>
    Object.entries(service.depends_on ?? {}).flatMap(([key, { condition }]) => {
      const other = groups.get(key);
      if (other === undefined || other === group || other.runsOnce) return [];
      const seconds = condition === 'service_healthy' ? waitSeconds.healthy : waitSeconds.started;
      return [String(seconds), `${readyName(other)}.${site.namespace}.svc.${zone}`];
    }),
  );
}

function checkNamespaces(
  conversion: Conversion,
  group: PodGroup,
  groups: ReadonlyMap<string, PodGroup>,
): void {
  for (const { at, service } of group.members)
    for (const key of ['pid', 'ipc'] as const) {
      const [mode = 'host', other = ''] = service[key]?.split(':') ?? [];
      if (!['host', 'private', 'shareable'].includes(mode) && groups.get(other) !== group)
        conversion.refuse(
          [...at, key],
          `only services that share a network can share this. Add "network_mode: service:${other}".`,
        );
    }
}

/** Labels of containers may have any value, so they become annotations. */
function annotationsOf(conversion: Conversion, { members }: PodGroup): Readonly<Record<string, string>> {
  const entries = members.flatMap(({ at, service }) =>
    (['labels', 'annotations'] as const).flatMap((section) =>
      Object.entries(service[section] ?? {}).filter(([key]) => {
        const place = [...at, section, key];
        const isLogin = /auth|passw|secret|token/i.test(key) && conversion.loaded.isFromVariable(place);
        if (isLogin)
          conversion.warn(
            place,
            'is left out, because every reader of the cluster would see the value of its variable.',
          );
        else if (!annotationKey.test(key))
          conversion.warn(place, 'is left out, because Kubernetes does not allow this name.');
        return !isLogin && annotationKey.test(key);
      }),
    ),
  );
  return Object.fromEntries(entries);
}

function namesOf(
  conversion: Conversion,
  { name, leader: { at, service }, hasHostNetwork, runsOnce }: PodGroup,
): object {
  const {
    hostname,
    dns = [],
    dns_search: searches = [],
    dns_opt: options = [],
    extra_hosts: hosts = [],
  } = service;
  const isValid = dnsLabel.test(hostname?.toLowerCase() ?? '') && !hasHostNetwork;
  if (hostname !== undefined && !isValid)
    conversion.warn(
      [...at, 'hostname'],
      'other services reach it by this name, but its own host name differs. That can have only letters, digits and hyphens, and not the host’s network.',
    );
  if (dns.length > 0)
    conversion.warn(
      [...at, 'dns'],
      'has no effect, because only the cluster’s DNS knows the services. It asks the servers of the recipe’s "network".',
    );
  const hostAliases = hosts.flatMap((item) => {
    const [, host, ip = ''] = /^([^=]+)=\[?(.*?)\]?$/.exec(item) ?? [];
    if (isIP(ip) !== 0) return { ip, hostnames: [host?.toLowerCase()] };
    conversion.warn(
      [...at, 'extra_hosts'],
      `${item} is left out. Reach a service on the host’s network by its name.`,
    );
    return [];
  });
  const isSingle = !runsOnce && replicasOf(service) === 1 && service.deploy?.mode !== 'global';
  return {
    // Its own name then leads to the pod's own address, on which some programs listen.
    hostname: isValid ? hostname?.toLowerCase() : (isSingle && !hasHostNetwork && name) || undefined,
    hostAliases: unlessEmpty(hostAliases),
    dnsPolicy: hasHostNetwork ? 'ClusterFirstWithHostNet' : undefined,
    dnsConfig:
      searches.length + options.length > 0
        ? { searches, options: options.map((one) => ({ name: one.split(':')[0], value: one.split(':')[1] })) }
        : undefined,
  };
}

export function replicasOf({ deploy, scale }: PodGroup['leader']['service']): number {
  return deploy?.replicas ?? scale ?? 1;
}

function groupsOf(conversion: Conversion, { members }: PodGroup): readonly number[] {
  return members.flatMap(({ at, service }) =>
    (service.group_add ?? []).flatMap((word, index) => {
      const number = accountNumber(word);
      if (number === undefined) conversion.refuse([...at, 'group_add', index], 'write the group’s number.');
      return number ?? [];
    }),
  );
}

function sysctlsOf(conversion: Conversion, { members, hasHostNetwork }: PodGroup): readonly object[] {
  const dockerDefaults = {
    'net.ipv4.ip_unprivileged_port_start': '0',
    'net.ipv4.ping_group_range': '0 2147483647',
  };
  const all = new Map(Object.entries(hasHostNetwork ? {} : dockerDefaults));
  for (const { at, service } of members)
    for (const [name, value] of Object.entries(service.sysctls ?? {})) {
      if (safeSysctls.has(name) && !hasHostNetwork) all.set(name, value);
      else
        conversion.warn(
          [...at, 'sysctls', name],
          'has no effect, because pods may not set it. A privileged service can set it itself.',
        );
    }
  return [...all].map(([name, value]) => ({ name, value }));
}
