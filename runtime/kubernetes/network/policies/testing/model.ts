/** Decides about one connection directly from the policies. It shares no code with the plan. */
import { BlockList } from 'node:net';
import type {
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../../api/schemas/generated/types/api-networking-v1.ts';
import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';
import type { Labels } from '../../../api/selectors/label-selector.ts';
import type { Peer } from '../peers.ts';

export interface End extends Peer {
  readonly address: string;
  readonly namespaceLabels: Labels;
}

export interface Connection {
  readonly from: End;
  readonly to: End;
  readonly protocol: string;
  readonly port: number;
}

export function allows(
  policies: readonly NetworkPolicy[],
  direction: 'Ingress' | 'Egress',
  connection: Connection,
): boolean {
  const { from, to } = connection;
  const [own, other] = direction === 'Ingress' ? [to, from] : [from, to];
  const specs = policies
    .flatMap(({ metadata, spec }) => (metadata?.namespace === own.namespace && spec ? spec : []))
    .filter(
      ({ policyTypes, podSelector }) => policyTypes?.includes(direction) && has(own.labels, podSelector),
    );
  const fits = (peers: readonly NetworkPolicyPeer[] = [], ports: readonly NetworkPolicyPort[] = []) =>
    (peers.length === 0 || peers.some((peer) => isPeer(peer, own.namespace, other))) &&
    (ports.length === 0 || ports.some((port) => isPort(port, connection)));
  if (specs.length === 0) return true;
  if (direction === 'Ingress')
    return specs.some(({ ingress }) => ingress?.some((rule) => fits(rule.from, rule.ports)));
  return specs.some(({ egress }) => egress?.some((rule) => fits(rule.to, rule.ports)));
}

function isPeer({ ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer, namespace: string, end: End) {
  if (ipBlock) return isIn(ipBlock.cidr, end) && !ipBlock.except?.some((range) => isIn(range, end));
  const isThere = namespaceSelector
    ? has(end.namespaceLabels, namespaceSelector)
    : end.namespace === namespace;
  return isThere && has(end.labels, podSelector);
}

function isPort({ protocol, port, endPort }: NetworkPolicyPort, asked: Connection): boolean {
  if (protocol !== asked.protocol) return false;
  if (typeof port === 'string')
    return asked.to.ports.some(
      (one) => one.name === port && one.protocol === protocol && one.port === asked.port,
    );
  return port === undefined || (port <= asked.port && asked.port <= (endPort ?? port));
}

function isIn(range: string, { address }: End): boolean {
  if (range.includes(':') !== address.includes(':')) return false;
  const family = range.includes(':') ? 'ipv6' : 'ipv4';
  const [first = '', length] = range.split('/');
  const list = new BlockList();
  list.addSubnet(first, Number(length), family);
  return list.check(address, family);
}

function has(labels: Labels, { matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values }) => {
      const isFound = key in labels && (values?.includes(labels[key] ?? '') ?? true);
      return isFound === (operator === 'In' || operator === 'Exists');
    })
  );
}
