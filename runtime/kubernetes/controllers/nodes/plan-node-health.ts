/**
 * If a node stopped responding, sets its conditions to Unknown. Deletes the Node of a member that has left
 * the cluster. Taints nodes according to their conditions. (pkg/controller/nodelifecycle) Pure.
 */
import type { NodeObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { NodeCondition, Taint } from '../../api/schemas/generated/types/api-core-v1.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import { memberAnnotation, notReadyKey } from './node-object.ts';
import { leaseSeconds } from './plan-own-node.ts';

export interface ObservedHealth {
  /** null if it was deleted */
  readonly node: NodeObject | null;
  /**
   * The cluster's member with the Node's name. 'none': there is no such member. 'unknown': the list of
   * members is not available now.
   */
  readonly member:
    | {
        readonly id: string;
        readonly isOnline: boolean;
        readonly isRestarting?: boolean;
        readonly isOutdated?: boolean;
      }
    | 'none'
    | 'unknown';
  /** Milliseconds since this machine last saw a new heartbeat in the node's lease or status. */
  readonly silentMilliseconds: number;
  /** Whether most nodes of its zone seem lost (`find-outages.ts`). Default: false. */
  readonly hasOutage?: boolean;
  /** As `metav1.Time`. */
  readonly now: string;
}

/**
 * A node counts as silent after this time without a heartbeat. The limit is only used if no member with the
 * node's name is known. Nodes of members renew their leases rarely, so their limit is `leaseSeconds`.
 */
const graceMilliseconds = 180_000;

export function planNodeHealth(observed: ObservedHealth): readonly Write[] {
  const { node, member } = observed;
  if (node === null || isDeleted(node)) return [];
  const owner = node.metadata.annotations?.[memberAnnotation] ?? '';
  const isRemoved = owner !== '' && (member === 'none' || (member !== 'unknown' && member.id !== owner));
  if (isRemoved) return [removalOf(resources.nodes, node)];
  const conditions = isSilent(observed, owner !== '') ? silentConditions(node, observed.now) : null;
  // The taints are written later, when the informer shows the changed conditions.
  if (conditions !== null) return [statusPatch(node, conditions)];
  return taintPatch(node, observed);
}

function isSilent({ member, silentMilliseconds }: ObservedHealth, isOfMember: boolean): boolean {
  if (typeof member === 'object') return !member.isOnline && !member.isRestarting;
  return silentMilliseconds > (isOfMember ? leaseSeconds * 1_000 : graceMilliseconds);
}

const types = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'] as const;

/** @returns null if all conditions are Unknown already */
function silentConditions(node: NodeObject, now: string): readonly NodeCondition[] | null {
  const before = conditionsOf(node);
  if (types.every((type) => before.find((one) => one.type === type)?.status === 'Unknown')) return null;
  const unknown = types.map((type): NodeCondition => {
    const old = before.find((one) => one.type === type);
    if (old?.status === 'Unknown') return old;
    const [reason, message] =
      old === undefined
        ? ['NodeStatusNeverUpdated', 'Kubelet never posted node status.']
        : ['NodeStatusUnknown', 'Kubelet stopped posting node status.'];
    const lastHeartbeatTime = old?.lastHeartbeatTime ?? node.metadata.creationTimestamp ?? '';
    return { type, status: 'Unknown', reason, message, lastHeartbeatTime, lastTransitionTime: now };
  });
  return [...before.filter(({ type }) => !(types as readonly string[]).includes(type)), ...unknown];
}

function statusPatch(node: NodeObject, conditions: readonly NodeCondition[]): Write {
  const { resourceVersion } = node.metadata;
  const body = { metadata: { resourceVersion }, status: { conditions } };
  const ref = { ...refIn(resources.nodes, node.metadata), subresource: 'status' };
  return { kind: 'patch', ref, patch: { kind: 'merge', body } };
}

export const unreachableKey = 'node.kubernetes.io/unreachable';
const unschedulableKey = 'node.kubernetes.io/unschedulable';
/** For each condition, the taint that keeps new pods away while the condition is True. */
const pressureKeys: Readonly<Record<string, string>> = {
  MemoryPressure: 'node.kubernetes.io/memory-pressure',
  DiskPressure: 'node.kubernetes.io/disk-pressure',
  PIDPressure: 'node.kubernetes.io/pid-pressure',
  NetworkUnavailable: 'node.kubernetes.io/network-unavailable',
};
const ownKeys: ReadonlySet<string> = new Set([
  notReadyKey,
  unreachableKey,
  unschedulableKey,
  ...Object.values(pressureKeys),
]);

/** Keeps all taints whose keys are not in `ownKeys`. Added taints come last. */
function taintPatch(node: NodeObject, { now, member, hasOutage = false }: ObservedHealth): readonly Write[] {
  const before = node.spec?.taints ?? [];
  const wanted = taintsOf(node, typeof member === 'object' ? member : { isOnline: true }).filter(
    ({ key, effect }) => !(hasOutage && key === unreachableKey && effect === 'NoExecute'),
  );
  const has = (taints: readonly Taint[], { key, effect }: Taint): boolean =>
    taints.some((one) => one.key === key && one.effect === effect);
  const kept = before.filter((taint) => !ownKeys.has(taint.key ?? '') || has(wanted, taint));
  const added = wanted.filter((taint) => !has(before, taint));
  if (added.length === 0 && kept.length === before.length) return [];
  const timed = added.map((taint) => (taint.effect === 'NoExecute' ? { ...taint, timeAdded: now } : taint));
  const taints = [...kept, ...timed];
  const { resourceVersion } = node.metadata;
  const body = { metadata: { resourceVersion }, spec: { taints: taints.length === 0 ? null : taints } };
  return [{ kind: 'patch', ref: refIn(resources.nodes, node.metadata), patch: { kind: 'merge', body } }];
}

function taintsOf(
  node: NodeObject,
  { isOnline, isOutdated }: { readonly isOnline: boolean; readonly isOutdated?: boolean },
): readonly Taint[] {
  const conditions = conditionsOf(node);
  const ready = conditions.find(({ type }) => type === 'Ready')?.status;
  const readiness = ready === 'True' ? [] : [ready === 'Unknown' ? unreachableKey : notReadyKey];
  const pressures = conditions.flatMap(({ type, status }) =>
    status === 'True' && pressureKeys[type ?? ''] !== undefined ? [pressureKeys[type ?? ''] as string] : [],
  );
  const cordoned = node.spec?.unschedulable === true ? [unschedulableKey] : [];
  // While an agent restarts, its Node stays ready, but it can start no new pods.
  const restarting = !isOnline && ready === 'True' ? [unreachableKey] : [];
  // The leader refuses the writes of such a member, so it could not report new pods.
  const outdated = isOutdated && ready === 'True' ? [notReadyKey] : [];
  return [
    ...[...readiness, ...restarting, ...outdated, ...pressures, ...cordoned].map((key) => ({
      key,
      effect: 'NoSchedule',
    })),
    ...readiness.map((key) => ({ key, effect: 'NoExecute' })),
  ];
}

function conditionsOf(node: NodeObject): readonly NodeCondition[] {
  return node.status?.conditions ?? [];
}
