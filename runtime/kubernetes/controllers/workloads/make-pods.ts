/**
 * Creates and deletes the pods of a ReplicaSet or DaemonSet, and records an event for each pod on the owner.
 * (pkg/controller/controller_utils.go)
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PodTemplateSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isNamespaceTerminating } from '../../client/answers.ts';
import type { OwnWrites } from '../../client/machinery/own-writes.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import type { EventText, RecordEvent } from '../../client/machinery/record-events.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import { waitReason } from '../writers/plan-turns.ts';
import type { WriterGate } from '../writers/writer-gate.ts';

/** The reason why pods could not be created or deleted, for the status of their owner. */
export interface PodFailure {
  readonly reason: 'FailedCreate' | 'FailedDelete' | typeof waitReason;
  readonly message: string;
}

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

export interface PodMaker {
  /**
   * Creates and deletes pods in batches that double in size. This way, only a few requests are wasted if the
   * server refuses the pods. Rejects after the first batch with a failure.
   */
  readonly act: (action: PodAction) => Promise<void>;
  /** The last failure for the owner with this key; null if its last attempt succeeded. */
  readonly failureOf: (key: string) => PodFailure | null;
  /** Call this when the owner has been deleted. */
  readonly forgetFailure: (key: string) => void;
}

/** Batches do not grow further, because a batch runs on the API's thread, and other clients wait for it. */
const maxBatch = 8;

export interface PodMakerOptions {
  readonly writes: OwnWrites;
  readonly record: RecordEvent;
  /** No further batch starts after this signal aborts, because another node may lead then. */
  readonly signal: AbortSignal;
  readonly gate: Pick<WriterGate, 'admit'>;
  /** Gets the key of an owner whose pod has to wait for a claim. */
  readonly askAgain: (key: string) => void;
}

export function podMaker({ writes, record, signal, gate, askAgain }: PodMakerOptions): PodMaker {
  const failures = new Map<string, PodFailure>();
  const create = (owner: ApiObject, pod: ApiObject): Promise<string | null> =>
    gate.admit(owner, pod, async () => {
      const made = await writes.send(keyOf(owner), { kind: 'create', of: resources.pods, object: pod });
      record(owner, normal('SuccessfulCreate', `Created pod: ${made?.metadata.name}`));
    });
  const remove = async (owner: ApiObject, pod: ApiObject): Promise<null> => {
    await writes.send(keyOf(owner), removalOf(resources.pods, pod));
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
      if (signal.aborted) return;
      const batch = pods.slice(done, done + size);
      done += batch.length;
      const results = await Promise.allSettled(batch.map((pod) => work(owner, pod)));
      const refused = results.find((result) => result.status === 'rejected');
      const [wait] = results.flatMap((result) => (result.status === 'fulfilled' && result.value) || []);
      if (wait !== undefined) {
        failures.set(key, { reason: waitReason, message: wait });
        return askAgain(key);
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
  return {
    act: async (action) => {
      const { kind, owner } = action;
      switch (kind) {
        case 'write':
          return void (await writes.send(keyOf(owner), action.write));
        case 'create pods':
          return inBatches(owner, action.pods, create, { reason: 'FailedCreate', text: 'Error creating' });
        case 'delete pods':
          return inBatches(owner, action.pods, remove, { reason: 'FailedDelete', text: 'Error deleting' });
        case 'forget failure':
          failures.delete(keyOf(owner));
      }
    },
    failureOf: (key) => failures.get(key) ?? null,
    forgetFailure: (key) => void failures.delete(key),
  };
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
