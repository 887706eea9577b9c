/**
 * The controllers that create and delete the pods of ReplicaSets and of the older ReplicationControllers.
 * `plan-replica-set.ts` decides which pods to create and delete.
 */

import type { ControllerContext } from '../../client/controller-context.ts';
import { claimableBy, controlledBy } from '../../client/machinery/lookups.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { isActive, nextAvailableInMilliseconds } from '../../client/machinery/pod-state.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { podMaker } from '../workloads/make-pods.ts';
import { openWorkloads, type WorkloadKind } from '../workloads/open-workloads.ts';
import { type ObservedReplicaSet, planReplicaSet } from './plan-replica-set.ts';

export function runReplicaSets(context: ControllerContext): void {
  const resource = resources.replicaSets;
  run(context, 'replica sets', { kind: 'ReplicaSet', resource, component: 'replicaset-controller' });
}

export function runReplicationControllers(context: ControllerContext): void {
  run(context, 'replication controllers', {
    kind: 'ReplicationController',
    resource: resources.replicationControllers,
    component: 'replication-controller',
  });
}

function run(context: ControllerContext, name: string, kind: WorkloadKind<unknown>): void {
  const sets = openWorkloads(context, kind);
  const pods = context.informers.of(resources.pods);
  sets.run({
    name,
    workers: 5,
    owned: [pods],
    observe: async (known): Promise<ObservedReplicaSet> => {
      const nowMilliseconds = context.clock.wallNow();
      const { namespace = '' } = known.metadata;
      const candidates = claimableBy(pods.lister, known);
      const owner = controllerOf(known);
      const siblings =
        owner === null ? [known] : controlledBy(sets.informer.lister, { namespace, uid: owner.uid });
      const related = siblings
        .flatMap(({ metadata }) => controlledBy(pods.lister, metadata))
        .filter(isActive);
      const set = await sets.confirm(known, candidates.filter(isActive));
      const failure = sets.failures.get(keyOf(known)) ?? null;
      return { set, pods: candidates, related, failure, nowMilliseconds };
    },
    plan: planReplicaSet,
    act: podMaker(context, sets),
    againAfter: ({ set, pods: owned, nowMilliseconds }) =>
      nextAvailableInMilliseconds(owned, set.spec?.minReadySeconds ?? 0, nowMilliseconds),
  });
}
