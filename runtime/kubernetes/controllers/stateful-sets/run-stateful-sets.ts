/**
 * The controller for the pods of StatefulSets. `plan-stateful-set.ts` decides which pods to create and
 * delete.
 */

import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import type { StatefulSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { claimableBy } from '../../client/machinery/lookups.ts';
import { nextAvailableInMilliseconds } from '../../client/machinery/pod-state.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { openWorkloads } from '../workloads/open-workloads.ts';
import { writerGateOf } from '../writers/writer-gate.ts';
import { podNameOf } from './plan-claims.ts';
import { type ObservedStatefulSet, planStatefulSet } from './plan-stateful-set.ts';

export function runStatefulSets(context: ControllerContext): void {
  const { clock, informers } = context;
  const sets = openWorkloads(context, {
    kind: 'StatefulSet',
    resource: resources.statefulSets,
    component: 'statefulset-controller',
  });
  const pods = informers.of(resources.pods);
  const revisions = informers.of(resources.controllerRevisions);
  const claims = informers.of(resources.persistentVolumeClaims);
  const gate = writerGateOf(context);
  const keysOfClaim = (claim: ApiObject): readonly string[] =>
    sets.informer.lister
      .inNamespace(claim.metadata.namespace ?? '')
      .filter((set) => podNameOf(set, claim) !== null)
      .map(keyOf);
  const observe = async (known: Typed<StatefulSet>): Promise<ObservedStatefulSet> => {
    const nowMilliseconds = clock.wallNow();
    const { namespace = '' } = known.metadata;
    const found = {
      pods: claimableBy(pods.lister, known),
      revisions: claimableBy(revisions.lister, known),
      claims: new Map(claims.lister.inNamespace(namespace).map((one) => [one.metadata.name ?? '', one])),
    };
    const set = await sets.confirm(known, [...found.pods, ...found.revisions]);
    return { ...found, set, nowMilliseconds };
  };
  sets.run({
    name: 'stateful sets',
    owned: [pods, revisions],
    sources: [{ informer: claims, keysOf: keysOfClaim }],
    observe,
    plan: planStatefulSet,
    act: async ({ owner, write, event }): Promise<void> => {
      const send = () => sets.send(owner, write);
      try {
        if (write.kind !== 'create' || write.object.kind !== 'Pod') await send();
        else if ((await gate.admit(owner, write.object, send)) !== null) return sets.askAgain(owner);
      } catch (error) {
        if (write.kind === 'create' && event !== undefined && error instanceof ApiError) {
          const { kind, metadata } = write.object;
          const message = `create ${kind === 'Pod' ? 'Pod' : 'Claim'} ${metadata.name} in StatefulSet ${owner.metadata.name} failed error: ${error.message}`;
          sets.record(owner, { type: 'Warning', reason: 'FailedCreate', message });
        }
        throw error;
      }
      if (event !== undefined) sets.record(owner, event);
    },
    againAfter: ({ set, pods: owned, nowMilliseconds }) =>
      nextAvailableInMilliseconds(owned, set.spec?.minReadySeconds ?? 0, nowMilliseconds),
  });
}
