/** Keeps services apart that have no network in common. Pure. */
import {
  nameLabel as monitoringLabel,
  ownName as monitoringName,
} from '../../../../../runtime/components/monitoring/names.ts';
import { nameLabel, objectName, projectLabel } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { ingressPeer } from '../../../../../runtime/kubernetes/network/policies/peers.ts';
import { internalDnsLabel } from '../../../../../runtime/kubernetes/network/service-annotations.ts';
import type { Conversion } from './conversion.ts';
import { networksOf as networksOfService, type PodGroup } from './pod-groups.ts';
import { isLoopback, joinRanges, publishedPorts } from './ports.ts';

const ofSystem = (matchLabels: Readonly<Record<string, string>>) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
  podSelector: { matchLabels },
});

const dns = {
  to: [ofSystem({ 'k8s-app': 'kube-dns' })],
  ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })),
};

/** The ingress, and workloads from manifests, are what the host is for Docker: they reach every service. */
const ofManifests = { podSelector: { matchExpressions: [{ key: projectLabel, operator: 'DoesNotExist' }] } };
const outsiders = [{ namespaceSelector: {}, ...ofManifests }];
/** An internal network admits only the project's namespace, the ingress and the addon `monitoring`. */
const nearOutsiders = [
  ofManifests,
  ofSystem(ingressPeer.labels),
  ofSystem({ [monitoringLabel]: monitoringName }),
];

const networksOf = ({ leader }: PodGroup) => networksOfService(leader.service);

export function networkLabels(group: PodGroup): Readonly<Record<string, string>> {
  return { ...memberLabels(group), ...(group.isInternal && { [internalDnsLabel]: 'true' }) };
}

function memberLabels(group: PodGroup): Readonly<Record<string, string>> {
  return Object.fromEntries(networksOf(group).map((name) => [`trivet/network-${objectName(name)}`, 'true']));
}

export function addPolicies(conversion: Conversion, groups: readonly PodGroup[]): void {
  const own = groups.filter(({ hasHostNetwork }) => !hasHostNetwork);
  const sizes = Map.groupBy(own.flatMap(networksOf), (name) => name);
  const isOpen = [...sizes.values()].some(({ length }) => length === own.length);
  for (const group of own) {
    const networks = networksOf(group);
    const { isInternal } = group;
    if (isOpen && !isInternal) continue;
    const neighbours = Object.entries(memberLabels(group)).map(([key, value]) => ({
      podSelector: { matchLabels: { [key]: value } },
    }));
    const published = group.members.flatMap((member) => publishedPorts(member, group));
    const ports = joinRanges(published.filter((port) => !isLoopback(port))).map((range) => ({
      port: range.target,
      endPort: range.last > range.number ? range.last : undefined,
      protocol: range.protocol.toUpperCase(),
    }));
    const isCutOff = networks.length === 0;
    const spec = {
      podSelector: { matchLabels: { [nameLabel]: group.name } },
      policyTypes: ['Ingress', ...(isInternal ? ['Egress'] : [])],
      ingress: isCutOff
        ? undefined
        : [
            { from: [...neighbours, ...(isInternal ? nearOutsiders : outsiders)] },
            ...(ports.length > 0 ? [{ ports }] : []),
          ],
      egress: isCutOff ? [dns] : isInternal ? [{ to: neighbours }, dns] : undefined,
    };
    conversion.add(
      [...group.leader.at, 'networks'],
      'networking.k8s.io/v1',
      'NetworkPolicy',
      { name: group.name },
      { spec },
    );
  }
  for (const { leader } of groups.filter(({ hasHostNetwork }) => hasHostNetwork && own.length > 0))
    conversion.warn(
      [...leader.at, 'network_mode'],
      `the other services may run on other machines. Reach them by their names${isOpen ? '' : ' and published ports'}, not at localhost.`,
    );
}
