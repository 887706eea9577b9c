/** Turns the services that share a network into the template of a pod. Pure. */

import { nameLabel, projectLabel } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { dockerAnnotation } from '../../../../../runtime/kubernetes/api/docker-rules.ts';
import { zone } from '../../../../../runtime/kubernetes/network/dns/zone.ts';
import { safeSysctls } from '../../../../../runtime/kubernetes/node/admission/refuse-pod.ts';
import { maxHostname } from '../../../../../runtime/kubernetes/node/pods/hosts-file.ts';
import { accountNumber, containerOf } from './container.ts';
import { type Conversion, unlessEmpty } from './conversion.ts';
import { dockerRulesFor, extraHostsOf, sysctlsOf } from './docker-rules.ts';
import { healthy, isReplicated, type PodGroup, sidecarsOf } from './pod-groups.ts';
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
  const sidecars = sidecarsOf(group);
  const toContainer = (member: PodGroup['leader']) => containerOf(member, group, volumes, inputs);
  const [early, containers] = [sidecars, members.filter((one) => !sidecars.includes(one))].map((some) =>
    some.map(toContainer),
  );
  const hostPID = services.some(({ pid }) => pid === 'host') || undefined;
  checkNamespaces(conversion, group, groups);
  return {
    metadata: {
      labels: { [nameLabel]: name, [projectLabel]: 'true', ...networkLabels(group) },
      annotations: {
        ...annotationsOf(conversion, group),
        [dockerAnnotation]: JSON.stringify(dockerRulesFor(conversion, group, groups)),
      },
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
      ...nameFieldsOf(conversion, group),
      terminationGracePeriodSeconds: Math.ceil(
        Math.max(...services.map((one) => one.stop_grace_period ?? defaultGraceSeconds)),
      ),
      securityContext: {
        supplementalGroups: unlessEmpty(groupsOf(conversion, group)),
        sysctls: unlessEmpty(safeSysctlsOf(conversion, group)),
      },
      initContainers: unlessEmpty([...volumes.initContainers, ...early!]),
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
      if (other === undefined || other === group || other.isJob) return [];
      const seconds = condition === healthy ? waitSeconds.healthy : waitSeconds.started;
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

function nameFieldsOf(conversion: Conversion, { name, leader, hasHostNetwork, isJob }: PodGroup): object {
  const { at, service } = leader;
  const { dns = [], dns_search: searches = [], dns_opt: options = [] } = service;
  const hostname = service.hostname?.toLowerCase();
  const labels = hostname?.split('.') ?? [''];
  const isValid =
    !hasHostNetwork && labels.every((one) => dnsLabel.test(one)) && hostname!.length <= maxHostname;
  if (hostname !== undefined && !isValid)
    conversion.warn(
      [...at, 'hostname'],
      'the name resolves, but is not its own host name. That can have only letters, digits, dots and hyphens, and not the host’s network.',
    );
  if (dns.length > 0)
    conversion.warn(
      [...at, 'dns'],
      'has no effect, because only the cluster’s DNS knows the services. It asks the servers of the recipe’s "network".',
    );
  const hostAliases = extraHostsOf(conversion, leader).flatMap(({ name, ip }) =>
    ip ? { ip, hostnames: [name] } : [],
  );
  const isSingle = !isJob && !hasHostNetwork && !isReplicated(service);
  return {
    hostname: isValid ? labels[0] : (isSingle && name) || undefined,
    hostnameOverride: isValid && labels.length > 1 ? hostname : undefined,
    hostAliases: unlessEmpty(hostAliases),
    dnsPolicy: hasHostNetwork ? 'ClusterFirstWithHostNet' : undefined,
    dnsConfig:
      searches.length + options.length > 0
        ? { searches, options: options.map((one) => ({ name: one.split(':')[0], value: one.split(':')[1] })) }
        : undefined,
  };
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

/** The annotation has the other sysctls, for which a node would refuse the pod. */
function safeSysctlsOf(conversion: Conversion, group: PodGroup): readonly object[] {
  const dockerDefaults = {
    'net.ipv4.ip_unprivileged_port_start': '0',
    'net.ipv4.ping_group_range': '0 2147483647',
  };
  const all = new Map([
    ...Object.entries(group.hasHostNetwork ? {} : dockerDefaults),
    ...sysctlsOf(conversion, group),
  ]);
  return [...all].flatMap(([name, value]) => (safeSysctls.has(name) ? { name, value } : []));
}
