/**
 * The controller for the pods of DaemonSets. `plan-daemon-set.ts` decides which pods to create and delete.
 */

import { backoff } from '../../../base/backoff.ts';
import type { Clock } from '../../../base/clock.ts';
import type { ApiObject, NodeObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import type { DaemonSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { ApiError } from '../../api/status.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import type { Change } from '../../client/machinery/informer.ts';
import { claimableBy, ownerKeys } from '../../client/machinery/lookups.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { hasOrphans, isControlledBy } from '../../client/machinery/ownership.ts';
import { hasEnded, nextAvailableInMilliseconds } from '../../client/machinery/pod-state.ts';
import { type EventText, eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { type PodAction, podMaker } from '../workloads/make-pods.ts';
import { isRevisionOf } from '../workloads/revisions.ts';
import { askAgainMilliseconds, writerGateOf } from '../writers/writer-gate.ts';
import { nodeOf } from './daemon-pod.ts';
import { type ObservedDaemonSet, planDaemonSet } from './plan-daemon-set.ts';

const firstMilliseconds = 1_000;
const maxMilliseconds = 900_000;

export function runDaemonSets(context: ControllerContext): void {
  const { clock, informers, log, signal } = context;
  const client = context.clientOf('daemon-set-controller');
  const sets = informers.of(resources.daemonSets);
  const pods = informers.of(resources.pods);
  const revisions = informers.of(resources.controllerRevisions);
  const nodes = informers.of(resources.nodes);
  const writes = openOwnWrites({ client, informers, clock });
  const record = eventRecorder({ client, component: 'daemonset-controller', clock, log });
  const askAgain = (key: string): void => queue.addAfter(key, askAgainMilliseconds);
  const maker = podMaker({ writes, record, signal, gate: writerGateOf(context), askAgain });
  const failed = openFailedPods(clock);
  const keysOfOwned = ownerKeys('DaemonSet', sets.lister);
  const observe = async (key: string): Promise<ObservedDaemonSet> => {
    const known = sets.lister.byKey(key);
    const none = {
      pods: [],
      revisions: [],
      nodes: [],
      waitUntilMilliseconds: new Map(),
      nowMilliseconds: clock.wallNow(),
    };
    if (known === null) return { set: null, ...none };
    const { uid = '' } = known.metadata;
    const found = {
      pods: claimableBy(pods.lister, known),
      revisions: claimableBy(revisions.lister, known),
    };
    // Before objects are adopted, ask the server whether the DaemonSet still exists. If it was deleted, the
    // objects may have been orphaned on purpose.
    const isAdopting = hasOrphans(known, [...found.pods, ...found.revisions]);
    const set = isAdopting ? await client.get(refIn(resources.daemonSets, known.metadata)) : known;
    return {
      ...none,
      ...found,
      set,
      nodes: nodes.lister.all(),
      waitUntilMilliseconds: failed.waitUntilMilliseconds(uid),
    };
  };
  const act = async (action: PodAction): Promise<void> => {
    const { kind, owner } = action;
    if (kind === 'delete pods') {
      failed.replaced(owner.metadata.uid ?? '', action.pods);
      for (const pod of action.pods.filter(hasEnded)) record(owner, endedEvent(pod));
    }
    try {
      await maker.act(action);
    } catch (error) {
      const isTaken = error instanceof ApiError && error.reason === 'AlreadyExists';
      if (isTaken && kind === 'write' && action.write.kind === 'create')
        await countCollision(owner, action.write.object);
      throw error;
    }
  };
  /**
   * Increases `collisionCount` if the name of the new revision is taken by another object. This changes the
   * hash in the name.
   */
  const countCollision = async (owner: ObjectLike<DaemonSet>, wanted: ApiObject): Promise<void> => {
    const of = resources.controllerRevisions;
    const existing = await client.get(refIn(of, wanted.metadata));
    const { template = {} } = owner.spec ?? {};
    if (isControlledBy(existing, owner) && isRevisionOf(existing, template)) return;
    const collisionCount = (owner.status?.collisionCount ?? 0) + 1;
    const object = { ...owner, status: { ...owner.status, collisionCount } };
    await writes.send(keyOf(owner), {
      kind: 'update',
      of: resources.daemonSets,
      object,
      subresource: 'status',
    });
  };
  const queue = runController<ObservedDaemonSet, PodAction>(
    {
      name: 'daemon sets',
      sources: [
        { informer: sets, keysOf: (set) => [keyOf(set)] },
        { informer: pods, keysOf: keysOfOwned },
        { informer: revisions, keysOf: keysOfOwned },
      ],
      reads: [nodes],
      isCurrent: writes.areShown,
      observe,
      plan: planDaemonSet,
      act,
      againAfter,
    },
    context,
  );
  sets.listen(({ old, next }) => {
    if (old === null || next !== null) return;
    failed.forget(old.metadata.uid ?? '');
    maker.forgetFailure(keyOf(old));
  });
  nodes.listen((change) => {
    if (isRelevant(change)) for (const set of sets.lister.all()) queue.add(keyOf(set));
  });
}

/**
 * Whether a change of a node can affect where pods run. Nodes update their status often, but only their
 * labels and taints matter.
 */
function isRelevant({ old, next }: Change): boolean {
  const partsOf = ({ metadata, spec }: NodeObject) => [metadata.labels ?? {}, spec?.taints ?? []];
  return old === null || next === null || !isSame(partsOf(old), partsOf(next));
}

/**
 * Milliseconds until the next pod becomes available, or a failed pod may be replaced; null if there is no
 * such pod.
 */
function againAfter({ set, pods, waitUntilMilliseconds, nowMilliseconds }: ObservedDaemonSet): number | null {
  if (set === null) return null;
  const available = nextAvailableInMilliseconds(pods, set.spec?.minReadySeconds ?? 0, nowMilliseconds);
  const waits = pods
    .filter(hasEnded)
    .map((pod) => (waitUntilMilliseconds.get(nodeOf(pod)) ?? 0) - nowMilliseconds)
    .filter((milliseconds) => milliseconds > 0);
  const all = [...waits, ...(available === null ? [] : [available])];
  return all.length === 0 ? null : Math.min(...all);
}

function endedEvent(pod: PodObject): EventText {
  const { namespace, name } = pod.metadata;
  const ref = `daemon pod ${namespace}/${name} on node ${nodeOf(pod)}`;
  return pod.status?.phase === 'Failed'
    ? {
        type: 'Warning',
        reason: 'FailedDaemonPod',
        message: `Found failed ${ref}, will try to kill it`,
      }
    : {
        type: 'Normal',
        reason: 'SucceededDaemonPod',
        message: `Found succeeded ${ref}, will try to delete it`,
      };
}

interface Failures {
  readonly count: number;
  /** The next failed pod is not replaced before this time, in milliseconds since 1970. */
  readonly untilMilliseconds: number;
}

interface FailedPods {
  /**
   * For each node on which pods of this DaemonSet failed recently: the earliest time at which a failed pod
   * may be replaced.
   */
  readonly waitUntilMilliseconds: (uid: string) => ReadonlyMap<string, number>;
  /** Counts the failures among these pods, which are being deleted. */
  readonly replaced: (uid: string, pods: readonly ApiObject[]) => void;
  readonly forget: (uid: string) => void;
}

/**
 * Delays the replacement of pods that fail again and again on the same node, for example because its disk is
 * full.
 */
function openFailedPods(clock: Clock): FailedPods {
  const known = new Map<string, Map<string, Failures>>();
  return {
    waitUntilMilliseconds: (uid) => {
      const nodes = known.get(uid) ?? new Map<string, Failures>();
      const forgottenMilliseconds = clock.wallNow() - maxMilliseconds;
      for (const [name, { untilMilliseconds }] of nodes)
        if (untilMilliseconds < forgottenMilliseconds) nodes.delete(name);
      return new Map([...nodes].map(([name, { untilMilliseconds }]) => [name, untilMilliseconds]));
    },
    replaced: (uid, pods) => {
      const nodes = known.get(uid) ?? new Map<string, Failures>();
      known.set(uid, nodes);
      for (const pod of pods.filter(hasEnded)) {
        const { count = 0 } = nodes.get(nodeOf(pod)) ?? {};
        const delay = backoff(count, { first: firstMilliseconds, max: maxMilliseconds });
        nodes.set(nodeOf(pod), { count: count + 1, untilMilliseconds: clock.wallNow() + delay });
      }
    },
    forget: (uid) => void known.delete(uid),
  };
}
