/**
 * Plans the rules for the policies that select a pod of this node. The link of an isolated pod leads to a
 * chain that tries each of its policies, and then drops the packet. Pods are only elements of sets. Pure.
 */
import type {
  IPBlock,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../api/schemas/generated/types/api-networking-v1.ts';
import { type Address, type Family, normalRange } from '../addresses.ts';
import { dnsListener, dnsPort, toIngressMark } from '../node-network.ts';
import { type KnownPeers, matches, PeerSets } from './peer-sets.ts';
import type { LocalPeer, Peer } from './peers.ts';
import { type Chain, nameOf, noRules, type Ruleset } from './ruleset.ts';

export interface ObservedPolicies extends KnownPeers, NodeFacts {
  readonly policies: readonly NetworkPolicy[];
  readonly local: readonly LocalPeer[];
}

export interface PolicyPlan extends Ruleset {
  /** The keys of the other nodes' pods on which the rules depend. */
  readonly usedPods: ReadonlySet<string>;
}

type Direction = 'Ingress' | 'Egress';

interface RuleContext {
  readonly direction: Direction;
  readonly family: Family;
  readonly sets: PeerSets;
  readonly chains: Map<string, Chain>;
}

/** By number, because `nft` looks names up in a file that a machine may lack. */
const protocols: Readonly<Record<string, number>> = { TCP: 6, UDP: 17, SCTP: 132 };

interface NodeFacts {
  /** The IPv4 address to which pods send DNS questions. */
  readonly dnsAddress: string | null;
  /** The addresses of this node's ingress, one for each family of its pods. */
  readonly ingressSources: readonly Address[];
}

const known = 'ct state established,related accept';
const hairpin = 'iifname . oifname @hairpins accept';
const toIngress = `ct mark ${toIngressMark}`;
const egress = 'iifname vmap @egress';
const ingress = 'oifname vmap @ingress';

export function planPolicies(observed: ObservedPolicies): PolicyPlan {
  const sets = new PeerSets(observed);
  const chains = new Map<string, Chain>();
  const byNamespace = Map.groupBy(observed.policies, ({ metadata }) => metadata?.namespace);
  const chainOf = (policy: NetworkPolicy, direction: Direction): string => {
    const name = nameOf('policy', [direction, policy.metadata?.namespace, policy.metadata?.name]);
    if (chains.has(name)) return name;
    const rules = observed.ingressSources.flatMap(({ family }) =>
      policyRules(policy, { direction, family, sets, chains }),
    );
    chains.set(name, { rules: [...new Set(rules)] });
    return name;
  };
  const verdictsOf = (pod: LocalPeer, direction: Direction): readonly string[] => {
    const jumps = (byNamespace.get(pod.namespace) ?? [])
      .filter((policy) => policy.spec?.policyTypes?.includes(direction) && isolates(policy, pod))
      .map((policy) => `jump ${chainOf(policy, direction)}`)
      .sort();
    if (jumps.length === 0) return [];
    const name = nameOf('isolated', jumps);
    chains.set(name, { rules: [...jumps, 'drop'] });
    return pod.links.map((link) => `"${link}" : goto ${name}`);
  };
  const mapOf = (direction: Direction) => ({
    type: 'ifname : verdict',
    elements: new Set(observed.local.flatMap((pod) => verdictsOf(pod, direction))),
  });
  const pairs = observed.local.flatMap(({ links }) => links.map((link) => `"${link}" . "${link}"`));
  const hairpins = { type: 'ifname . ifname', elements: new Set(pairs) };
  const fixed = { ingress: mapOf('Ingress'), egress: mapOf('Egress'), hairpins };
  if (chains.size === 0) return { ...noRules, usedPods: sets.usedPods };
  return {
    chains: new Map([...Object.entries(baseChains(observed)), ...chains]),
    sets: new Map([...Object.entries(fixed), ...sets.sets]),
    usedPods: sets.usedPods,
  };
}

export function isolates(
  { metadata, spec }: NetworkPolicy,
  pod: Pick<Peer, 'namespace' | 'labels'>,
): boolean {
  return metadata?.namespace === pod.namespace && matches(spec?.podSelector, pod.labels);
}

/** Whether the policy's rules depend on namespaces, or on the pods of other nodes. */
export function needsPeers(policy: NetworkPolicy): boolean {
  const egress = rulesOf(policy, 'Egress');
  return (
    [...rulesOf(policy, 'Ingress'), ...egress].some(({ peers }) => peers.some(({ ipBlock }) => !ipBlock)) ||
    egress.some(({ ports }) => ports.some(({ port }) => typeof port === 'string'))
  );
}

function rulesOf({ spec }: NetworkPolicy, direction: Direction) {
  return direction === 'Ingress'
    ? (spec?.ingress ?? []).map(({ from, ports }) => ({ peers: from ?? [], ports: ports ?? [] }))
    : (spec?.egress ?? []).map(({ to, ports }) => ({ peers: to ?? [], ports: ports ?? [] }));
}

/** An empty list of peers or ports allows all of them. */
function policyRules(policy: NetworkPolicy, context: RuleContext): readonly string[] {
  const namespace = policy.metadata?.namespace ?? '';
  return rulesOf(policy, context.direction).flatMap(({ peers, ports }) => {
    const ofPeers =
      peers.length === 0 ? [''] : peers.flatMap((peer) => peerMatch(peer, namespace, context) ?? []);
    const ofPorts = ports.length === 0 ? [''] : portMatches(ports, context);
    if (ofPeers.length > 1 && ports.length > 1) {
      // A rule for each pair of peer and port would let a small policy fill the node's memory.
      const name = nameOf('to-ports', ofPorts);
      context.chains.set(name, { rules: ofPorts.map((port) => `${port} accept`) });
      return ofPeers.map((peer) => `${peer} jump ${name}`);
    }
    return ofPeers.flatMap((peer) => ofPorts.map((port) => `${peer} ${port} accept`.trim()));
  });
}

function peerMatch(peer: NetworkPolicyPeer, namespace: string, context: RuleContext): string | null {
  const { direction, family, sets } = context;
  const field = `${family} ${direction === 'Ingress' ? 'saddr' : 'daddr'}`;
  if (peer.ipBlock) return blockMatch(peer.ipBlock, family, field);
  return `${field} @${sets.selected(family, namespace, peer)}`;
}

/** Returns null for a block of the other family. */
function blockMatch({ cidr, except }: IPBlock, family: Family, field: string): string | null {
  const written = (texts: readonly string[]) =>
    texts
      .map(normalRange)
      .flatMap((range) => (range?.family === family ? `${range.text}/${range.length}` : []));
  const [block] = written([cidr]);
  if (block === undefined) return null;
  const holes = written(except ?? []);
  return `${field} ${block}${holes.length === 0 ? '' : ` ${field} != { ${holes.join(', ')} }`}`;
}

function portMatches(ports: readonly NetworkPolicyPort[], context: RuleContext): readonly string[] {
  const { direction, family, sets } = context;
  const scope = direction === 'Ingress' ? 'local' : 'all';
  return [...Map.groupBy(ports, ({ protocol }) => protocol ?? 'TCP')].flatMap(([protocol, own]) => {
    const match = `meta l4proto ${protocols[protocol]}`;
    if (own.some(({ port }) => !port)) return match;
    const names = own.flatMap(({ port }) => (typeof port === 'string' ? port : []));
    const numbers = own.flatMap(({ port, endPort }) => {
      if (typeof port !== 'number') return [];
      return endPort && endPort > port ? `${port}-${endPort}` : `${port}`;
    });
    return [
      ...(numbers.length === 0 ? [] : [`${match} th dport { ${numbers.join(', ')} }`]),
      ...names.map(
        (name) => `${match} ${family} daddr . th dport @${sets.namedPort(family, scope, protocol, name)}`,
      ),
    ];
  });
}

/**
 * The chains that lead new connections to the maps `egress` and `ingress`. Each direction has base chains of
 * its own, so a packet that the sender's policies accept still meets those of the receiver. Pure.
 */
function baseChains({ dnsAddress, ingressSources }: NodeFacts): Readonly<Record<string, Chain>> {
  const ifDns = (rule: string) => (dnsAddress === null ? [] : [`meta l4proto { tcp, udp } ${rule}`]);
  const toBackup = ifDns(`ct original ip daddr ${dnsAddress} ct original proto-dst 53 accept`);
  const toServer = ifDns(`ip daddr ${dnsListener} th dport ${dnsPort} accept`);
  return {
    // Questions are checked before `dns-rules.ts` replaces their destination, and not again afterwards.
    'to-dns': {
      hook: 'prerouting priority -310',
      rules: ifDns(`ip daddr ${dnsAddress} th dport 53 ${egress}`),
    },
    // The same holds for connections to the addresses of the ingress.
    'to-ingress': { hook: 'prerouting priority -105', rules: [known, `${toIngress} ${egress}`] },
    'to-node': { hook: 'input priority 0', rules: [known, ...toServer, `${toIngress} accept`, egress] },
    'from-pod': {
      hook: 'forward priority 0',
      rules: [known, hairpin, ...toBackup, `${toIngress} accept`, egress],
    },
    'to-pod': { hook: 'forward priority 1', rules: [known, hairpin, ingress] },
    // The node's other connections, such as probes, always pass. The hook `output` would not know the link of
    // a connection through a Service.
    'from-ingress': {
      hook: 'postrouting priority 0',
      rules: [known, ...ingressSources.map(({ family, text }) => `${family} saddr ${text} ${ingress}`)],
    },
  };
}
