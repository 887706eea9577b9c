/** Describes pods as policies see them. The DNS server and the ingress count as pods too. Pure. */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Labels } from '../../api/selectors/label-selector.ts';
import { ingressSourceOf } from '../node-network.ts';

export interface Peer {
  /** `NAMESPACE/NAME`, only for a pod of another node. */
  readonly key?: string;
  readonly namespace: string;
  readonly labels: Labels;
  readonly addresses: readonly string[];
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[];
}

export interface LocalPeer extends Peer {
  /** The node's ends of the pod's links. Empty until the pod has a sandbox. */
  readonly links: readonly string[];
}

/** A sandbox of this node, as the container engine knows it. */
export interface Sandbox {
  readonly id: string;
  readonly addresses: readonly string[];
  /** The pod's UID, namespace and labels when the sandbox started. */
  readonly pod: Pod;
}

/** Leaves out all fields that no policy reads. A pod that has ended keeps no address. */
export function trimPod(pod: Pod) {
  const { metadata, spec, status } = pod;
  const ports = portsOf(pod).map(({ port, ...rest }) => ({ ...rest, containerPort: port }));
  return {
    metadata: { labels: metadata?.labels ?? {} },
    spec: { nodeName: spec?.nodeName ?? '', containers: [{ name: '', ports }] },
    status: { podIPs: usesPodNetwork(pod) ? (status?.podIPs ?? []) : [] },
  };
}

/** If two pods report one address, one status is outdated. Neither gets the rights of the other. */
export function remotePeers(pods: readonly Pod[], nodeName: string): readonly Peer[] {
  const peers = pods
    .filter(({ spec, status }) => spec?.nodeName !== nodeName && status?.podIPs?.length)
    .map((pod) => ({
      ...identityOf(pod),
      key: `${pod.metadata?.namespace}/${pod.metadata?.name}`,
      addresses: (pod.status?.podIPs ?? []).map(({ ip }) => ip),
    }));
  const byAddress = Map.groupBy(peers, ({ addresses }) => addresses[0]);
  return [...byAddress.values()].filter(({ length }) => length === 1).flat();
}

/**
 * Takes the addresses from the sandboxes, because a status is written late, and never without a quorum. A
 * sandbox whose pod is unknown stays isolated by its own labels.
 */
export function localPeers(pods: readonly Pod[], sandboxes: readonly Sandbox[]): readonly LocalPeer[] {
  const byPod = Map.groupBy(sandboxes, ({ pod }) => pod.metadata?.uid);
  const all = new Map([...sandboxes.map(({ pod }) => pod), ...pods].map((pod) => [pod.metadata?.uid, pod]));
  return [...all].flatMap(([uid, pod]) => {
    const own = byPod.get(uid) ?? [];
    const addresses = own.flatMap((sandbox) => sandbox.addresses);
    if (!usesPodNetwork(pod) && addresses.length === 0) return [];
    return { ...identityOf(pod), addresses, links: own.map(({ id }) => linkOf(id)) };
  });
}

export const ingressPeer = {
  namespace: 'kube-system',
  labels: { 'app.kubernetes.io/name': 'trivet-ingress' },
};

/** @param podRanges the ranges of all nodes */
export function systemPeers(dnsAddress: string | null, podRanges: readonly string[]): readonly Peer[] {
  return [
    {
      namespace: 'kube-system',
      labels: { 'k8s-app': 'kube-dns' },
      addresses: dnsAddress === null ? [] : [dnsAddress],
      ports: [
        { name: 'dns', protocol: 'UDP', port: 53 },
        { name: 'dns-tcp', protocol: 'TCP', port: 53 },
      ],
    },
    {
      ...ingressPeer,
      addresses: podRanges.flatMap((range) => ingressSourceOf(range) ?? []),
      ports: [],
    },
  ];
}

export function identityOf(pod: Pod): Omit<Peer, 'addresses'> {
  return {
    namespace: pod.metadata?.namespace ?? '',
    labels: pod.metadata?.labels ?? {},
    ports: portsOf(pod),
  };
}

function portsOf({ spec }: Pod): Peer['ports'] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...(spec?.containers ?? []), ...sidecars]
    .flatMap(({ ports }) => ports ?? [])
    .flatMap(({ name, protocol = 'TCP', containerPort: port }) => (name ? { name, protocol, port } : []));
}

function usesPodNetwork({ spec, status }: Pod): boolean {
  return spec?.hostNetwork !== true && status?.phase !== 'Succeeded' && status?.phase !== 'Failed';
}

/**
 * The name that the network plugin gives to the link (`link_names_of` in `image/builder/native/source/cni`).
 */
export function linkOf(sandboxId: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(`${sandboxId}/eth0`))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return `pod${(hash >> 20n).toString(16).padStart(11, '0')}`;
}
