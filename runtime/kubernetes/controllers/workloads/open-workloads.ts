/** The parts that the controllers of all workloads share: their client, their writes and their loop. */

import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { type Controller, runController } from '../../client/machinery/controller.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { ownerKeys } from '../../client/machinery/lookups.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { hasOrphans } from '../../client/machinery/ownership.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import type { WorkQueue } from '../../client/machinery/work-queue.ts';
import { keyOf, type Resource, refIn } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import type { waitReason } from '../writers/plan-turns.ts';
import { askAgainMilliseconds } from '../writers/writer-gate.ts';

export interface WorkloadKind<Type> {
  readonly kind: string;
  readonly resource: Resource<Type>;
  /** Events show it as their source. */
  readonly component: string;
  /** The name of the controller's service account. Default: `component`. */
  readonly account?: string;
}

interface WorkloadController<Type, Observed, Action> extends Omit<Controller<Observed, Action>, 'observe'> {
  /** The informers of the objects that a workload owns or may adopt. */
  readonly owned: readonly Informer[];
  /** Called only for a workload that exists. */
  readonly observe: (workload: Typed<Type>) => Observed | Promise<Observed>;
}

/** The reason why pods could not be created or deleted, for the status of their owner. */
export interface PodFailure {
  readonly reason: 'FailedCreate' | 'FailedDelete' | typeof waitReason;
  readonly message: string;
}

export type Workloads = ReturnType<typeof openWorkloads<unknown>>;

export function openWorkloads<Type>(context: ControllerContext, options: WorkloadKind<Type>) {
  const { kind, resource, component, account = component } = options;
  const client = context.clientOf(account);
  const informer = context.informers.of(resource);
  const writes = openOwnWrites({ ...context, client });
  const failures = new Map<string, PodFailure>();
  let queue: WorkQueue | null = null;
  return {
    client,
    informer,
    record: eventRecorder({ ...context, client, component }),
    /** The last failure of each workload, by its key. It is forgotten when the workload is deleted. */
    failures,
    send: (workload: ApiObject, write: Write) => writes.send(keyOf(workload), write),
    /** Call this if a pod of the workload has to wait for a claim. */
    askAgain: (workload: ApiObject) => queue?.addAfter(keyOf(workload), askAgainMilliseconds),
    /**
     * Before objects are adopted, asks the server whether the workload still exists. If it was deleted, the
     * objects may have been orphaned on purpose.
     */
    confirm: async (known: Typed<Type>, candidates: readonly ApiObject[]): Promise<Typed<Type>> =>
      hasOrphans(known, candidates) ? await client.get(refIn(resource, known.metadata)) : known,
    run: <Observed, Action>(controller: WorkloadController<Type, Observed, Action>): WorkQueue => {
      const { owned, sources = [], observe, plan, againAfter } = controller;
      const keysOf = ownerKeys(kind, informer.lister);
      queue = runController<Observed | null, Action>(
        {
          ...controller,
          sources: [informer, ...owned.map((one) => ({ informer: one, keysOf })), ...sources],
          isCurrent: writes.areShown,
          observe: (key) => {
            const known = informer.lister.byKey(key);
            if (known === null) failures.delete(key);
            return known && observe(known);
          },
          plan: (observed) => (observed === null ? [] : plan(observed)),
          againAfter: (observed) => (observed === null ? null : (againAfter?.(observed) ?? null)),
        },
        context,
      );
      return queue;
    },
  };
}
