/** The host name of a pod, and the text of its `/etc/hosts`. (pkg/kubelet: managedHostsFileContent) Pure. */
import { dockerRulesOf } from '../../api/docker-rules.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { zone } from '../../network/dns/zone.ts';

const start = `# Kubernetes-managed hosts file.
127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::0\tip6-localnet
fe00::0\tip6-mcastprefix
fe00::1\tip6-allnodes
fe00::2\tip6-allrouters
`;

const maxLabel = 63;
/** The kernel refuses a longer host name. */
export const maxHostname = 64;

/**
 * Returns the pod's short name, and its name in the cluster's DNS. Without a subdomain, both are the same.
 */
export function hostnamesOf({ metadata, spec }: Pod): { readonly short: string; readonly full: string } {
  if (spec?.hostnameOverride) return { short: spec.hostnameOverride, full: spec.hostnameOverride };
  const short = spec?.hostname || (metadata?.name ?? '').slice(0, maxLabel).replace(/[-.]+$/, '');
  return {
    short,
    full: spec?.subdomain ? `${short}.${spec.subdomain}.${metadata?.namespace}.svc.${zone}` : short,
  };
}

/** Returns the name that the pod asks the kernel to report; '' for the node's name. */
export function wantedHostname(pod: Pod): string {
  return pod.spec?.hostNetwork ? '' : hostnamesOf(pod)[pod.spec?.setHostnameAsFQDN ? 'full' : 'short'];
}

/** @param ofNode the node's own file, for a pod with `hostNetwork` */
export function hostsFile(
  pod: Pod,
  addresses: readonly string[],
  ofNode: string,
  [nodeAddress]: readonly string[],
): string {
  const { spec } = pod;
  const { short, full } = hostnamesOf(pod);
  const { ownNames = [], nodeNames } = dockerRulesOf(pod) ?? {};
  const names = [...new Set([...ownNames, full, short])].join('\t');
  const ofGateway = nodeNames && nodeAddress ? [{ ip: nodeAddress, hostnames: nodeNames }] : [];
  const own = spec?.hostNetwork
    ? ['# Kubernetes-managed hosts file (host network).\n', ofNode]
    : [start, ...addresses.map((address) => `${address}\t${names}\n`)];
  const aliases = [...(spec?.hostAliases ?? []), ...ofGateway].map(
    ({ ip, hostnames = [] }) => `${ip}\t${hostnames.join('\t')}\n`,
  );
  const added = aliases.length === 0 ? [] : ['\n# Entries added by HostAliases.\n', ...aliases];
  return [...own, ...added].join('');
}
