/**
 * Creates and deletes the pods of a ReplicaSet or DaemonSet, and records an event for each pod on the owner.
 * (pkg/controller/controller_utils.go)
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PodTemplateSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isNamespaceTerminating } from '../../client/answers.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import { waitReason } from '../writers/plan-turns.ts';
import { writerGateOf } from '../writers/writer-gate.ts';
import type { PodFailure, Workloads } from './open-workloads.ts';

/** The actions of a controller that has pods. */
export type PodAction =
  | { readonly kind: 'write'; readonly owner: ApiObject; readonly write: Write }
  | {
      readonly kind: 'create pods' | 'delete pods';
      readonly owner: ApiObject;
      readonly pods: readonly ApiObject[];
    }
  /** Forget the last failure, because no pod needs to be created or deleted now. */
  | { readonly kind: 'forget failure'; readonly owner: ApiObject };

/** Batches do not grow further, because a batch runs on the API's thread, and other clients wait for it. */
const maxBatch = 8;

/**
 * Returns the `act` of a controller that has pods. It creates and deletes them in batches that double in
 * size. This way, only a few requests are wasted if the server refuses the pods. It rejects after the first
 * batch with a failure.
 */
export function podMaker(
  context: ControllerContext,
  { send, record, failures, askAgain }: Pick<Workloads, 'send' | 'record' | 'failures' | 'askAgain'>,
) {
  const gate = writerGateOf(context);
  const create = (owner: ApiObject, pod: ApiObject): Promise<string | null> =>
    gate.admit(owner, pod, async () => {
      const made = await send(owner, { kind: 'create', of: resources.pods, object: pod });
      record(owner, normal('SuccessfulCreate', `Created pod: ${made?.metadata.name}`));
    });
  const remove = async (owner: ApiObject, pod: ApiObject): Promise<null> => {
    await send(owner, removalOf(resources.pods, pod));
    record(owner, normal('SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`));
    return null;
  };
  const inBatches = async (
    owner: ApiObject,
    pods: readonly ApiObject[],
    work: typeof create,
    failure: Pick<PodFailure, 'reason'> & { readonly text: string },
  ): Promise<void> => {
    const key = keyOf(owner);
    for (let done = 0, size = 1; done < pods.length; size = Math.min(2 * size, maxBatch)) {
      // Another node may lead by now.
      if (context.signal.aborted) return;
      const batch = pods.slice(done, done + size);
      done += batch.length;
      const results = await Promise.allSettled(batch.map((pod) => work(owner, pod)));
      const refused = results.find((result) => result.status === 'rejected');
      const [wait] = results.flatMap((result) => (result.status === 'fulfilled' && result.value) || []);
      if (wait !== undefined) {
        failures.set(key, { reason: waitReason, message: wait });
        return askAgain(owner);
      }
      if (refused === undefined) continue;
      const error: unknown = refused.reason;
      // Report no failure: no pod can be created in a terminating namespace, and the owner will be deleted
      // soon.
      if (isNamespaceTerminating(error)) return;
      const message = error instanceof Error ? error.message : String(error);
      failures.set(key, { reason: failure.reason, message });
      record(owner, { type: 'Warning', reason: failure.reason, message: `${failure.text}: ${message}` });
      throw error;
    }
    failures.delete(key);
  };
  return async (action: PodAction): Promise<void> => {
    const { kind, owner } = action;
    switch (kind) {
      case 'write':
        return void (await send(owner, action.write));
      case 'create pods':
        return inBatches(owner, action.pods, create, { reason: 'FailedCreate', text: 'Error creating' });
      case 'delete pods':
        return inBatches(owner, action.pods, remove, { reason: 'FailedDelete', text: 'Error deleting' });
      case 'forget failure':
        failures.delete(keyOf(owner));
    }
  };
}

/** Returns the action for these pods, if there are any. */
export function podActions(
  kind: 'create pods' | 'delete pods',
  owner: ApiObject,
  pods: readonly ApiObject[],
): readonly PodAction[] {
  return pods.length === 0 ? [] : [{ kind, owner, pods }];
}

export function writeActions(owner: ApiObject, writes: readonly Write[]): readonly PodAction[] {
  return writes.map((write) => ({ kind: 'write', owner, write }));
}

/**
 * Makes a pod from the template of its owner. The pod's name begins with the owner's name, and the server
 * appends a generated suffix.
 */
export function podOf(owner: ApiObject, { metadata = {}, spec }: PodTemplateSpec): ApiObject {
  const { labels, annotations, finalizers } = metadata;
  const { name = '', namespace = '' } = owner.metadata;
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: {
      generateName: `${name}-`,
      namespace,
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
      ...(finalizers === undefined ? {} : { finalizers }),
      ownerReferences: [referenceTo(owner)],
    },
    spec,
  };
}

function normal(reason: string, message: string): EventText {
  return { type: 'Normal', reason, message };
}
