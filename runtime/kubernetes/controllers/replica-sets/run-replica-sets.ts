/**
 * The controllers that create and delete the pods of ReplicaSets and of the older ReplicationControllers.
 * `plan-replica-set.ts` decides which pods to create and delete.
 */

import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { claimableBy, controlledBy, ownerKeys } from '../../client/machinery/lookups.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { controllerOf, hasOrphans } from '../../client/machinery/ownership.ts';
import { isActive, nextAvailableInMilliseconds } from '../../client/machinery/pod-state.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, type ResourceName, refIn, resources } from '../../client/object-ref.ts';
import { type PodAction, podMaker } from '../workloads/make-pods.ts';
import { askAgainMilliseconds, writerGateOf } from '../writers/writer-gate.ts';
import { type ObservedReplicaSet, planReplicaSet } from './plan-replica-set.ts';

interface Variant {
  readonly kind: 'ReplicaSet' | 'ReplicationController';
  readonly resource: ResourceName;
  /** The controller's name in the work queue's metrics. */
  readonly name: string;
  /** The name of the controller's service account. Events show it as their source. */
  readonly component: string;
}

export function runReplicaSets(context: ControllerContext): void {
  run(context, {
    kind: 'ReplicaSet',
    resource: resources.replicaSets,
    name: 'replica sets',
    component: 'replicaset-controller',
  });
}

export function runReplicationControllers(context: ControllerContext): void {
  run(context, {
    kind: 'ReplicationController',
    resource: resources.replicationControllers,
    name: 'replication controllers',
    component: 'replication-controller',
  });
}

function run(context: ControllerContext, { kind, resource, name, component }: Variant): void {
  const { clock, informers, log, signal } = context;
  const client = context.clientOf(component);
  const sets = informers.of(resource);
  const pods = informers.of(resources.pods);
  const writes = openOwnWrites({ client, informers, clock });
  const record = eventRecorder({ client, component, clock, log });
  const askAgain = (key: string): void => queue.addAfter(key, askAgainMilliseconds);
  const maker = podMaker({ writes, record, signal, gate: writerGateOf(context), askAgain });

  const observe = async (key: string): Promise<ObservedReplicaSet> => {
    const known = sets.lister.byKey(key);
    const nowMilliseconds = clock.wallNow();
    if (known === null) {
      maker.forgetFailure(key);
      return { set: null, pods: [], related: [], failure: null, nowMilliseconds };
    }
    const { namespace = '' } = known.metadata;
    const candidates = claimableBy(pods.lister, known);
    const owner = controllerOf(known);
    const siblings = owner === null ? [known] : controlledBy(sets.lister, { namespace, uid: owner.uid });
    const related = siblings.flatMap(({ metadata }) => controlledBy(pods.lister, metadata)).filter(isActive);
    // Before pods are adopted, ask the server whether the ReplicaSet still exists. If it was deleted, the
    // pods may have been orphaned on purpose.
    const set = hasOrphans(known, candidates.filter(isActive))
      ? await client.get(refIn(resource, known.metadata))
      : known;
    return { set, pods: candidates, related, failure: maker.failureOf(key), nowMilliseconds };
  };
  const queue = runController<ObservedReplicaSet, PodAction>(
    {
      name,
      workers: 5,
      sources: [
        { informer: sets, keysOf: (set) => [keyOf(set)] },
        { informer: pods, keysOf: ownerKeys(kind, sets.lister) },
      ],
      isCurrent: writes.areShown,
      observe,
      plan: planReplicaSet,
      act: maker.act,
      againAfter: ({ set, pods: owned, nowMilliseconds }) =>
        set === null
          ? null
          : nextAvailableInMilliseconds(owned, set.spec?.minReadySeconds ?? 0, nowMilliseconds),
    },
    context,
  );
}
