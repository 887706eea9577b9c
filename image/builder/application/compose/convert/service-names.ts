/** Gives each pod the names under which Compose's services reach each other. Pure. */
import {
  aliasesAnnotation,
  allPortsAnnotation,
  maxAliases,
} from '../../../../../runtime/kubernetes/network/service-annotations.ts';
import type { Conversion } from './conversion.ts';
import { nameLabel } from './names.ts';
import { dependenciesOf, networksOf, type PodGroup } from './pod-groups.ts';
import { servicePort } from './ports.ts';
import { hasHealthcheck } from './probes.ts';

/** Listed ports are spread over all replicas. The other ports work too, but lead to one of them. */
const maxListedPorts = 32;

export function readyName({ name }: PodGroup): string {
  return `${name}-ready`;
}

export function addNames(conversion: Conversion, groups: ReadonlyMap<string, PodGroup>): void {
  const services = Object.entries(conversion.project.services);
  const links = Map.groupBy(
    services.flatMap(([, service]) => (service.links ?? []).map((link) => link.split(':'))),
    ([target]) => target,
  );
  const awaited = new Set(
    services.flatMap(([key, service]) =>
      dependenciesOf(service).flatMap((name) =>
        groups.get(name) === groups.get(key) ? [] : (groups.get(name) ?? []),
      ),
    ),
  );
  const owners = new Map<string, PodGroup>();
  for (const group of new Set(groups.values())) {
    if (group.runsOnce) continue;
    const { name, leader, members } = group;
    const all = members.flatMap(({ key, service }) => [
      key,
      service.container_name,
      service.hostname,
      ...Object.values(service.networks ?? {}).flatMap((use) => use?.aliases ?? []),
      ...(links.get(key) ?? []).map(([, alias]) => alias),
    ]);
    const aliases = [...new Set(all.flatMap((one) => one?.toLowerCase() ?? []))].filter(
      (one) => one !== name,
    );
    for (const one of [name, ...aliases]) {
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
    if (aliases.length > maxAliases)
      conversion.refuse(leader.at, `it has more than ${maxAliases} names. Remove some aliases.`);
    const annotations = {
      [allPortsAnnotation]: 'true',
      [aliasesAnnotation]: aliases.join(', ') || undefined,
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
