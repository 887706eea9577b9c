/**
 * The controller for the pods of StatefulSets. `plan-stateful-set.ts` decides which pods to create and
 * delete.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { claimableBy, ownerKeys } from '../../client/machinery/lookups.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { hasOrphans } from '../../client/machinery/ownership.ts';
import { nextAvailableInMilliseconds } from '../../client/machinery/pod-state.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { askAgainMilliseconds, writerGateOf } from '../writers/writer-gate.ts';
import { podNameOf } from './plan-claims.ts';
import { type ObservedStatefulSet, planStatefulSet, type SetAction } from './plan-stateful-set.ts';

export function runStatefulSets(context: ControllerContext): void {
  const { clock, informers, log } = context;
  const client = context.clientOf('statefulset-controller');
  const sets = informers.of(resources.statefulSets);
  const pods = informers.of(resources.pods);
  const revisions = informers.of(resources.controllerRevisions);
  const claims = informers.of(resources.persistentVolumeClaims);
  const writes = openOwnWrites({ client, informers, clock });
  const record = eventRecorder({ client, component: 'statefulset-controller', clock, log });
  const gate = writerGateOf(context);
  const keysOfOwned = ownerKeys('StatefulSet', sets.lister);
  const keysOfClaim = (claim: ApiObject): readonly string[] =>
    sets.lister
      .inNamespace(claim.metadata.namespace ?? '')
      .filter((set) => podNameOf(set, claim) !== null)
      .map(keyOf);
  const observe = async (key: string): Promise<ObservedStatefulSet> => {
    const known = sets.lister.byKey(key);
    const nowMilliseconds = clock.wallNow();
    if (known === null) return { set: null, pods: [], revisions: [], claims: new Map(), nowMilliseconds };
    const { namespace = '' } = known.metadata;
    const found = {
      pods: claimableBy(pods.lister, known),
      revisions: claimableBy(revisions.lister, known),
      claims: new Map(claims.lister.inNamespace(namespace).map((one) => [one.metadata.name ?? '', one])),
    };
    // Before objects are adopted, ask the server whether the StatefulSet still exists. If the StatefulSet was
    // deleted, the objects may have been orphaned on purpose.
    const isAdopting = hasOrphans(known, [...found.pods, ...found.revisions]);
    const set = isAdopting ? await client.get(refIn(resources.statefulSets, known.metadata)) : known;
    return { ...found, set, nowMilliseconds };
  };
  const queue = runController<ObservedStatefulSet, SetAction>(
    {
      name: 'stateful sets',
      sources: [
        { informer: sets, keysOf: (set) => [keyOf(set)] },
        { informer: pods, keysOf: keysOfOwned },
        { informer: revisions, keysOf: keysOfOwned },
        { informer: claims, keysOf: keysOfClaim },
      ],
      isCurrent: writes.areShown,
      observe,
      plan: planStatefulSet,
      act: async ({ owner, write, event }): Promise<void> => {
        const send = () => writes.send(keyOf(owner), write);
        try {
          if (write.kind !== 'create' || write.object.kind !== 'Pod') await send();
          else if ((await gate.admit(owner, write.object, send)) !== null)
            return queue.addAfter(keyOf(owner), askAgainMilliseconds);
        } catch (error) {
          if (write.kind === 'create' && event !== undefined && error instanceof ApiError) {
            const { kind, metadata } = write.object;
            const message = `create ${kind === 'Pod' ? 'Pod' : 'Claim'} ${metadata.name} in StatefulSet ${owner.metadata.name} failed error: ${error.message}`;
            record(owner, { type: 'Warning', reason: 'FailedCreate', message });
          }
          throw error;
        }
        if (event !== undefined) record(owner, event);
      },
      againAfter: ({ set, pods: owned, nowMilliseconds }) =>
        set === null
          ? null
          : nextAvailableInMilliseconds(owned, set.spec?.minReadySeconds ?? 0, nowMilliseconds),
    },
    context,
  );
}
