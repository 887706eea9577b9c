/**
 * Plans what a machine writes about itself: it creates its Node object, updates the labels and the status,
 * and renews its lease. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, NodeObject } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type { NodeStatus } from '../../api/schemas/generated/types/api-core-v1.ts';
import { canonicalQuantity } from '../../api/schemas/quantity.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { annotationsOf, labelsOf, type NodeObservation, newNode, statusOf } from './node-object.ts';

/**
 * An unchanged status is written at this interval. The lease, which is renewed more often, shows that the
 * machine runs.
 */
const statusMilliseconds = 300_000;
export const leaseNamespace = 'kube-node-lease';
/**
 * Renewals are rare, because each one is written to every member's disk. This is safe, because the cluster
 * itself notices within seconds when a member is offline.
 */
export const renewLeaseMilliseconds = 240_000;
/** The lease is valid for this time. */
export const leaseSeconds = 720;

export interface ObservedNode {
  readonly observation: NodeObservation;
  /** null if the Node does not exist */
  readonly node: NodeObject | null;
  /** Whether the agent has just started, and has not found its containers yet. Default: false. */
  readonly isResuming?: boolean;
  /** Milliseconds since 1970. */
  readonly nowMilliseconds: number;
  /** The time `nowMilliseconds`, as `metav1.Time`. */
  readonly now: string;
}

export function planOwnNode({
  observation,
  node,
  isResuming,
  nowMilliseconds,
  now,
}: ObservedNode): readonly Write[] {
  if (node === null) return [{ kind: 'create', of: resources.nodes, object: newNode(observation, now) }];
  if (isResuming && isReadyInBoot(node, observation.bootId)) return describe(observation, node);
  return [...report(observation, node, nowMilliseconds, now), ...describe(observation, node)];
}

function isReadyInBoot(node: NodeObject, bootId: string): boolean {
  return hasCondition(node, 'Ready') && (node.status?.nodeInfo?.bootID ?? '') === bootId;
}

/** Updates the labels and the annotations that the machine sets. All others are kept. */
function describe(observation: NodeObservation, { metadata }: ApiObject): readonly Write[] {
  const labels = labelsOf(observation);
  const isLabelled = Object.entries(labels).every(([name, value]) => metadata.labels?.[name] === value);
  const annotations = annotationsOf(observation);
  const isOurs = Object.entries(annotations).every(
    ([name, value]) => (metadata.annotations?.[name] ?? '') === value,
  );
  if (isLabelled && isOurs) return [];
  const body = { metadata: { labels, annotations } };
  return [{ kind: 'patch', ref: refIn(resources.nodes, metadata), patch: { kind: 'merge', body } }];
}

function report(
  observation: NodeObservation,
  node: NodeObject,
  nowMilliseconds: number,
  now: string,
): readonly Write[] {
  const before = node.status?.conditions ?? [];
  const own = statusOf(observation, before, now);
  const status = {
    ...node.status,
    ...own,
    capacity: resourcesOf(node, 'capacity', own.capacity),
    allocatable: resourcesOf(node, 'allocatable', own.allocatable),
  };
  const last = before.find(({ type }) => type === 'Ready')?.lastHeartbeatTime ?? '';
  const isFresh = Math.abs(nowMilliseconds - Date.parse(last)) < statusMilliseconds;
  if (isFresh && isDeepStrictEqual(withoutTimes(status), withoutTimes(node.status ?? {}))) return [];
  const ref = { ...refIn(resources.nodes, node.metadata), subresource: 'status' };
  // The version keeps this patch from undoing a change of the extended resources that came in between.
  const metadata = { resourceVersion: node.metadata.resourceVersion };
  return [{ kind: 'patch', ref, patch: { kind: 'merge', body: { metadata, status } } }];
}

/**
 * Returns a list of resources as a merge patch. Extended resources that an administrator has added to the
 * capacity stay, and become allocatable. Other resources that the machine no longer has are removed.
 */
function resourcesOf(
  node: NodeObject,
  field: 'capacity' | 'allocatable',
  own: Readonly<Record<string, string>>,
) {
  const before = node.status?.[field] ?? {};
  return Object.fromEntries([
    ...Object.keys(before).map((name) => [name, null]),
    ...Object.entries(node.status?.capacity ?? {}).filter(([name]) => name.includes('/')),
    // The API stores `1000` as `1k`, which must not count as a change.
    ...Object.entries(own).map(([name, text]) => [
      name,
      canonicalQuantity(text) === before[name] ? before[name] : text,
    ]),
  ]);
}

function withoutTimes(status: Pick<NodeStatus, 'conditions'>) {
  const conditions = status.conditions ?? [];
  const said = conditions.map(({ type, status, reason, message }) =>
    [type, status, reason, message].join('\0'),
  );
  return { ...status, conditions: said.sort() };
}

/**
 * @param lease null if it does not exist
 * @param now as `metav1.MicroTime`
 */
export function nodeLease(node: NodeObject, lease: ApiObject | null, now: string): ApiObject {
  const { name = '', uid = '' } = node.metadata;
  // The lease is deleted with its node.
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }];
  const metadata = { ...(lease?.metadata ?? { name, namespace: leaseNamespace }), ownerReferences };
  const spec = { holderIdentity: name, leaseDurationSeconds: leaseSeconds, renewTime: now };
  return { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata, spec };
}
