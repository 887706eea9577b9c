/**
 * Polls the list of the cluster's members. The API needs this list for its Node objects, for the endpoints of
 * the `kubernetes` service, and for the time that most members' clocks show.
 */
import { isIP } from 'node:net';
import type { ClusterStatus, NodeStatus } from '../../admin/protocol.ts';
import { addressIn, serviceNumbers } from '../../base/cluster-network.ts';
import {
  clearInterval,
  clearTimeout,
  dateNow,
  monotonicNow,
  setInterval,
  setTimeout,
} from '../../base/host/time.ts';
import { oldestProtocol } from '../../base/protocol.ts';
import { type ToldTime, timeSince } from '../../cluster/agreed-time.ts';
import type { KubernetesService } from '../../kubernetes/controllers/bootstrap/kubernetes-service.ts';
import type { Member } from '../../kubernetes/controllers/nodes/watch-nodes.ts';
import { parseEndpoint } from '../../peers/address-book.ts';
import { nodeAddresses } from '../../peers/node-addresses.ts';
import type { RolloutCluster } from './rollout-cluster.ts';

/**
 * Poll often, because Services keep routing to the pods of a lost machine until this node has noticed the
 * loss.
 */
const membersMilliseconds = 2_000;
/** The pause while a new leader waits for a member, which may be its lost predecessor. */
const awaitedMilliseconds = 250;

/** The part of the cluster's status that is used here. */
export interface ClusterView {
  readonly nodes: readonly Pick<
    NodeStatus,
    | 'id'
    | 'name'
    | 'address'
    | 'hosts'
    | 'online'
    | 'isAwaited'
    | 'failureDomain'
    | 'role'
    | 'isWitness'
    | 'protocol'
  >[];
  readonly clusterId: string | null;
  readonly highAvailability: boolean;
  readonly leader: string | null;
  readonly self?: Pick<ClusterStatus['self'], 'id' | 'state'>;
  readonly isCutOff?: boolean;
  readonly time?: number | null;
  readonly features?: readonly string[];
}

export interface ObservedMember {
  readonly id: string;
  readonly name: string;
  /** The addresses without ports. The primary address comes first. */
  readonly addresses: readonly string[];
  readonly failureDomain: string | null;
}

export interface FollowedMembers {
  /**
   * The `kubernetes` service, through which pods reach the API, with its endpoints. Null until a member was
   * seen online, and while there are no addresses for Services.
   */
  readonly service: (port: number) => KubernetesService | null;
  /**
   * The members as the leader sees them. Null while no leader answers, because this node then cannot know
   * which members are lost.
   */
  readonly known: () => readonly Member[] | null;
  /** The cluster as the leader sees it. Null while no leader answers. */
  readonly cluster: () => RolloutCluster | null;
  readonly member: (id: string) => ObservedMember | null;
  /** This node's role. `refused`: it was removed, or is a clone. Null while no leader answers. */
  readonly ownRole: () => NodeStatus['role'] | 'refused' | null;
  /** Whether the member with this name is online. True for unknown names. */
  readonly isOnline: (name: string) => boolean;
  /** Whether the cluster works without this node, which reaches a voter but not the leader. */
  readonly isCutOff: () => boolean;
  /** Calls the listener after each change of `isOnline`. */
  readonly listen: (listener: () => void) => void;
  /** The address at which the other members reach the member with this name; null if there is none. */
  readonly hostOf: (name: string) => string | null;
  /**
   * Asks the cluster for a node's name; null if the node is not a member. Rejects if the cluster does not
   * answer.
   */
  readonly nodeName: (id: string) => Promise<string | null>;
  /** Whether the cluster uses a feature (`cluster/members/features.ts`). */
  readonly hasFeature: (name: string) => boolean;
  /** The time on most members' clocks, in milliseconds since 1970. */
  readonly nowMilliseconds: () => number;
  /** False until a leader has answered. Until then, `nowMilliseconds` is the time of this machine. */
  readonly isTimeAgreed: () => boolean;
  readonly close: () => void;
}

/** @param serviceRange returns the range of addresses for Services; null while the cluster has none */
export function followMembers(
  view: () => Promise<ClusterView>,
  serviceRange: () => string | null,
): FollowedMembers {
  let nodes: ClusterView['nodes'] | null = null;
  let latest: ClusterView | null = null;
  let isFromLeader = false;
  let isTimeAgreed = false;
  let told: (ToldTime & { readonly atMilliseconds: number }) | null = null;
  let serving: ClusterView['nodes'] = [];
  let features: readonly string[] = [];
  const listeners: (() => void)[] = [];
  let wasOnline = new Set<string>();
  let nextLook: NodeJS.Timeout | undefined;
  let [asked, answered] = [0, 0];
  const look = async (): Promise<void> => {
    const number = ++asked;
    const seen = await view().catch(() => null);
    // A look that has waited for an unreachable leader can end after a later one.
    if (seen === null || number < answered) return;
    answered = number;
    const before = onlineNames(nodes);
    // The previous leader's word holds until the new one has heard a member, or has given it up.
    const present = seen.nodes.map((node) =>
      node.isAwaited && wasOnline.has(node.id) ? { ...node, online: true } : node,
    );
    if (seen.time !== null) wasOnline = new Set(present.filter(({ online }) => online).map(({ id }) => id));
    clearTimeout(nextLook);
    if (present.some(({ isAwaited, online }) => isAwaited && online))
      nextLook = setTimeout(() => void look(), awaitedMilliseconds);
    nodes = present.toSorted(byPresence(present));
    latest = seen;
    // `time` is null if the answer does not come from the leader.
    isFromLeader = seen.time !== null;
    isTimeAgreed ||= isFromLeader;
    if (onlineNames(nodes) !== before) for (const listener of listeners) listener();
    // An answer without features leaves the last known ones, because a feature is never switched off.
    features = seen.features ?? features;
    // Without a leader the time is unknown, so keep the last answer.
    if (seen.time) told = { agreed: seen.time, own: dateNow(), atMilliseconds: monotonicNow() };
    const online = nodes.filter((node) => node.online && !node.isWitness);
    if (online.length > 0) serving = online;
  };
  const timer = setInterval(() => void look(), membersMilliseconds);
  void look();
  return {
    service: (port: number): KubernetesService | null => {
      const range = serviceRange();
      if (range === null || serving.length === 0) return null;
      const withoutIpv4 = serving.filter((node) => addressesOf(node).every((host) => isIP(host) === 6));
      return {
        clusterIp: addressIn(range, serviceNumbers.api),
        dnsIp: addressIn(range, serviceNumbers.dns),
        port,
        addresses: serving.flatMap(addressesOf).filter((host) => isIP(host) !== 0),
        ...(withoutIpv4.length > 0 && { withoutIpv4: withoutIpv4.map(({ name }) => name) }),
      };
    },
    known: () =>
      nodes === null || !isFromLeader
        ? null
        : nodes.map(({ id, name, online, isWitness, protocol = oldestProtocol }) => ({
            id,
            name,
            isOnline: online,
            ...(isWitness && { isWitness }),
            ...(protocol < oldestProtocol && { isOutdated: true }),
          })),
    cluster: () => {
      if (latest === null || latest.clusterId === null || !isFromLeader) return null;
      const { clusterId, highAvailability, leader } = latest;
      return {
        id: clusterId,
        isHighlyAvailable: highAvailability,
        members: latest.nodes.map(({ id, name, online, role, isWitness, protocol }) => {
          const more = { ...(isWitness && { isWitness }), ...(protocol !== undefined && { protocol }) };
          return { name, isOnline: online, role, isLeader: id === leader, ...more };
        }),
      };
    },
    member: (id: string): ObservedMember | null => {
      const found = nodes?.find((node) => node.id === id);
      return found === undefined ? null : { ...found, addresses: addressesOf(found) };
    },
    ownRole: () => {
      const { id, state } = latest?.self ?? {};
      if (state === 'removed' || state === 'copy') return 'refused';
      return isFromLeader ? (nodes?.find((node) => node.id === id)?.role ?? null) : null;
    },
    isOnline: (name) => nodes?.find((node) => node.name === name)?.online ?? true,
    isCutOff: () => latest?.isCutOff === true,
    listen: (listener) => void listeners.push(listener),
    hostOf: (name) => {
      const found = nodes?.find((node) => node.name === name);
      return found === undefined ? null : (parseEndpoint(found.address, 0)?.host ?? null);
    },
    nodeName: async (id) => (await view()).nodes.find((node) => node.id === id)?.name ?? null,
    hasFeature: (name) => features.includes(name),
    nowMilliseconds: () =>
      told === null ? dateNow() : timeSince(told, monotonicNow() - told.atMilliseconds, dateNow()),
    isTimeAgreed: () => isTimeAgreed,
    close: () => {
      clearInterval(timer);
      clearTimeout(nextLook);
    },
  };
}

/**
 * A machine that has joined again after damage shares its name with its old entry. That entry comes last, so
 * that a search by name finds the running machine.
 */
function byPresence(nodes: ClusterView['nodes']) {
  const running = new Set(nodes.filter(({ online }) => online).map(({ name }) => name));
  const rank = ({ name, online }: ClusterView['nodes'][number]) => Number(!online && running.has(name));
  return (a: ClusterView['nodes'][number], b: typeof a): number => rank(a) - rank(b);
}

function onlineNames(nodes: ClusterView['nodes'] | null): string {
  return (nodes ?? [])
    .filter(({ online }) => online)
    .map(({ name }) => name)
    .sort()
    .join(' ');
}

function addressesOf({ address, hosts = [] }: Pick<NodeStatus, 'address' | 'hosts'>): readonly string[] {
  return nodeAddresses(parseEndpoint(address, 0)?.host ?? '', hosts);
}
