/** Gives each pod the names under which Compose's services reach each other. Pure. */

import { nameLabel } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import {
  aliasesAnnotation,
  allPortsAnnotation,
  maxAliases,
  sourceAddressAnnotation,
  unreadyAnnotation,
} from '../../../../../runtime/kubernetes/network/service-annotations.ts';
import type { Conversion } from './conversion.ts';
import {
  dependenciesOf,
  hasHealthcheck,
  isReplicated,
  networksOf,
  type PodGroup,
  replicasOf,
} from './pod-groups.ts';
import { servicePort } from './ports.ts';

/** The other ports work too, but tools that read a Service do not see them. */
const maxListedPorts = 32;

export function readyName({ name }: PodGroup): string {
  return `${name}-ready`;
}

/** Returns the names that the Compose file gives to a pod's services, and then those that Docker adds. */
export function namesOf(conversion: Conversion, group: PodGroup): readonly string[] {
  return [...new Set([...writtenNames(conversion, group), ...derivedNames(conversion, group)])];
}

function writtenNames({ project }: Conversion, { name, members }: PodGroup): readonly string[] {
  const links = Object.values(project.services).flatMap((service) => service.links ?? []);
  const all = members.flatMap(({ key, service }) => [
    key,
    service.container_name,
    service.hostname,
    ...Object.values(service.networks ?? {}).flatMap((use) => use?.aliases ?? []),
    ...links.map((link) => (link.startsWith(`${key}:`) ? link.slice(key.length + 1) : undefined)),
  ]);
  return [...new Set([name, ...all.flatMap((one) => one?.toLowerCase() ?? [])])];
}

function derivedNames({ project }: Conversion, { leader: { key, service } }: PodGroup): readonly string[] {
  const count = service.container_name === undefined ? Math.min(replicasOf(service), maxAliases) : 0;
  const containers = Array.from({ length: count }, (_, index) => `${project.name}-${key}-${index + 1}`);
  const networks = networksOf(service).flatMap((one) => project.networks[one]?.name ?? []);
  const qualified = networks.flatMap((network) =>
    [key, service.container_name ?? containers[0] ?? key].map((one) => `${one}.${network}`),
  );
  return [...qualified, ...containers].map((one) => one.toLowerCase());
}

export function addNames(conversion: Conversion, groups: ReadonlyMap<string, PodGroup>): void {
  const services = Object.entries(conversion.project.services);
  const awaited = new Set(
    services.flatMap(([key, service]) =>
      dependenciesOf(service).flatMap((name) =>
        groups.get(name) === groups.get(key) ? [] : (groups.get(name) ?? []),
      ),
    ),
  );
  const owners = new Map<string, PodGroup>();
  for (const group of new Set(groups.values())) {
    if (group.isJob) continue;
    const { name, leader, members } = group;
    const written = writtenNames(conversion, group);
    for (const one of written) {
      const other = owners.get(one) ?? group;
      const [own, others] = [group, other].map((each) => networksOf(each.leader.service).toSorted().join());
      // Services with the same alias share the visitors, but a Service's own name hides an alias.
      if (other !== group && (own !== others || one === name || one === other.name))
        conversion.refuse(
          leader.at,
          `${other.leader.key} has the name ${one} too, and all networks have the same names. Rename one.`,
        );
      owners.set(one, group);
    }
    if (written.length - 1 > maxAliases)
      conversion.refuse(leader.at, `it has more than ${maxAliases} names. Remove some aliases.`);
    const annotations = {
      [allPortsAnnotation]: 'true',
      [aliasesAnnotation]:
        namesOf(conversion, group)
          .slice(1, maxAliases + 1)
          .join(', ') || undefined,
      [sourceAddressAnnotation]: group.hasHostNetwork ? undefined : String(!isReplicated(leader.service)),
      [unreadyAnnotation]: 'true',
    };
    const selector = { [nameLabel]: name };
    // A health check may need the service's own name, or another service that waits for this one.
    const publishNotReadyAddresses = members.some(hasHealthcheck) || undefined;
    conversion.add(
      leader.at,
      'v1',
      'Service',
      { name, annotations },
      { spec: { selector, ports: portsOf(group), publishNotReadyAddresses } },
    );
    // This name resolves only while a pod is ready.
    if (awaited.has(group))
      conversion.add(
        leader.at,
        'v1',
        'Service',
        { name: readyName(group) },
        { spec: { selector, clusterIP: 'None' } },
      );
  }
}

function portsOf({ members }: PodGroup): readonly object[] {
  const all = members.flatMap(({ service: { ports = [], expose = [] } }) => [
    ...ports.map(({ target, protocol }) => `${target}/${protocol}`),
    ...expose.map((one) => `${Number.parseInt(one, 10)}/${one.split('/')[1] ?? 'tcp'}`),
  ]);
  // A Service needs one port.
  return [...new Set(all.length > 0 ? all : ['80/tcp'])].slice(0, maxListedPorts).map((one) => {
    const [port, protocol = ''] = one.split('/');
    return servicePort(Number(port), protocol);
  });
}
