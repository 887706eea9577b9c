/**
 * The node controller. It handles unresponsive nodes and nodes that have left the cluster, and it maintains
 * the taints of all nodes.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Lease } from '../../api/schemas/generated/types/api-coordination-v1.ts';
import type { Node } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import type { Lister } from '../../client/machinery/object-index.ts';
import { type EventText, eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { perform, type Write } from '../../client/writes.ts';
import { isSilent } from '../taints/plan-evictions.ts';
import { findOutages } from './find-outages.ts';
import { memberAnnotation } from './node-object.ts';
import { type ObservedHealth, planNodeHealth } from './plan-node-health.ts';
import { leaseNamespace } from './plan-own-node.ts';

export interface Member {
  readonly id: string;
  /** The name of both the member and its Node. */
  readonly name: string;
  readonly isOnline: boolean;
  /** Whether the agent is offline while its machine answers, so that its pods still run. Default: false. */
  readonly isRestarting?: boolean;
  /** Whether the member only votes. Default: false. */
  readonly isWitness?: boolean;
  /** Whether the member's protocol is too old for this cluster (`base/protocol.ts`). Default: false. */
  readonly isOutdated?: boolean;
}

/** Nodes are checked at this interval, because a change of the cluster's members causes no event here. */
const everyMilliseconds = 2_000;

const pausedEvent: EventText = {
  type: 'Warning',
  reason: 'EvictionPaused',
  message:
    'Most nodes seem lost, so their pods are not replaced. If a machine is really gone, remove it with "trivet remove-node".',
};

/** The event is repeated at this interval, because a write may fail, and events expire after an hour. */
const reminderMilliseconds = 600_000;

interface PausedNode {
  readonly kind: 'paused';
  readonly node: ApiObject;
}

/** @param members returns null while the list of members is not available */
export function runNodeHealth(context: ControllerContext, members: () => readonly Member[] | null): void {
  const { clock, informers, log } = context;
  const client = context.clientOf('node-controller');
  const nodes = informers.of(resources.nodes);
  const leases = informers.of(resources.leases);
  const silence = silences(clock.now);
  const record = eventRecorder({ client, component: 'node-controller', clock, log });
  const memberOf = (name: string): ObservedHealth['member'] => {
    const all = members();
    if (all === null) return 'unknown';
    // A machine that has joined again after damage shares its name with its old entry.
    const named = all.filter((member) => member.name === name);
    const owner = nodes.lister.byKey(name)?.metadata.annotations?.[memberAnnotation] ?? '';
    return named.find(({ id }) => id === owner) ?? named[0] ?? 'none';
  };
  const isReminderDue = reminders(clock.now);
  const hasOutage = outages(nodes.lister, members, clock.now);
  runController(
    {
      name: 'nodes',
      sources: [nodes],
      reads: [leases],
      observe: (name): ObservedHealth => {
        const node = nodes.lister.byKey(name);
        const lease = leases.lister.get(leaseNamespace, name);
        const silentMilliseconds =
          node === null ? silence.forget(name) : silence.of(name, heartbeatsOf(node, lease));
        const isPaused = node !== null && isSilent(node) && hasOutage(node);
        return {
          node,
          member: memberOf(name),
          silentMilliseconds,
          hasOutage: isPaused,
          now: timeOf(clock.wallNow()),
        };
      },
      plan: (observed): readonly (Write | PausedNode)[] => [
        ...planNodeHealth(observed),
        ...(observed.hasOutage && observed.node !== null
          ? [{ kind: 'paused', node: observed.node } as const]
          : []),
      ],
      act: async (action) => {
        if (action.kind !== 'paused') await perform(client, action);
        else if (isReminderDue(keyOf(action.node))) await record(action.node, pausedEvent);
      },
      regularly: { keys: () => nodes.lister.all().map(keyOf), everyMilliseconds },
    },
    context,
  );
}

/**
 * Returns a function that tells whether a node's zone has an outage. An offline member counts as lost even
 * before its Node says so. The reason is that Node objects are updated one at a time: judging by them alone,
 * the loss of many machines would at first look like the loss of a few. The result is cached for a whole
 * round of checks, to avoid scanning all nodes again for each lost node.
 */
function outages(nodes: Lister, members: () => readonly Member[] | null, nowMilliseconds: () => number) {
  let last: { readonly key: string; readonly zones: ReadonlySet<string> } | null = null;
  return (node: ApiObject): boolean => {
    const offline = (members() ?? [])
      .filter(({ isOnline, isRestarting }) => !isOnline && !isRestarting)
      .map(({ name }) => name);
    const key = [Math.floor(nowMilliseconds() / everyMilliseconds), ...offline].join();
    if (last?.key !== key) {
      const isLost = (one: ApiObject): boolean => isSilent(one) || offline.includes(keyOf(one));
      last = {
        key,
        zones: findOutages(nodes.all().map((one) => ({ zone: zoneOf(one), isLost: isLost(one) }))),
      };
    }
    return last.zones.has(zoneOf(node));
  };
}

/** Returns a function that is true once for each name in each `reminderMilliseconds`. */
function reminders(nowMilliseconds: () => number) {
  let round = -1;
  const reminded = new Set<string>();
  return (name: string): boolean => {
    const current = Math.floor(nowMilliseconds() / reminderMilliseconds);
    if (current !== round) reminded.clear();
    round = current;
    const isDue = !reminded.has(name);
    reminded.add(name);
    return isDue;
  };
}

function zoneOf({ metadata }: ApiObject): string {
  return metadata.labels?.['topology.kubernetes.io/zone'] ?? '';
}

/**
 * Returns the heartbeat timestamps, which only the node itself writes. Changes by others, such as a taint or
 * a label, do not show that the node is alive.
 */
function heartbeatsOf({ status }: Node, lease: Lease | null): string {
  const times = (status?.conditions ?? []).map(({ lastHeartbeatTime }) => lastHeartbeatTime);
  return [...times, lease?.spec?.renewTime].join();
}

/**
 * Measures how long each node's heartbeats have been unchanged. It uses only this machine's clock, because
 * the clocks of machines may differ.
 */
function silences(nowMilliseconds: () => number) {
  const seen = new Map<string, { readonly heartbeats: string; readonly atMilliseconds: number }>();
  return {
    of: (name: string, heartbeats: string): number => {
      const known = seen.get(name);
      if (known?.heartbeats !== heartbeats) seen.set(name, { heartbeats, atMilliseconds: nowMilliseconds() });
      return known?.heartbeats === heartbeats ? nowMilliseconds() - known.atMilliseconds : 0;
    },
    forget: (name: string): number => {
      seen.delete(name);
      return 0;
    },
  };
}
