/**
 * The controller for the pods of DaemonSets. `plan-daemon-set.ts` decides which pods to create and delete.
 */

import { backoff } from '../../../base/backoff.ts';
import type { Clock } from '../../../base/clock.ts';
import type { ApiObject, NodeObject, ObjectLike, PodObject, Typed } from '../../api/objects/object-bytes.ts';
import type { DaemonSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';
import { hasReason } from '../../client/answers.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import type { Change } from '../../client/machinery/informer.ts';
import { claimableBy } from '../../client/machinery/lookups.ts';
import { isControlledBy } from '../../client/machinery/ownership.ts';
import { hasEnded, nextAvailableInMilliseconds } from '../../client/machinery/pod-state.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { statusUpdate } from '../../client/writes.ts';
import { type PodAction, podMaker } from '../workloads/make-pods.ts';
import { openWorkloads } from '../workloads/open-workloads.ts';
import { isRevisionOf } from '../workloads/revisions.ts';
import { nodeOf } from './daemon-pod.ts';
import { type ObservedDaemonSet, planDaemonSet } from './plan-daemon-set.ts';

const firstMilliseconds = 1_000;
const maxMilliseconds = 900_000;

export function runDaemonSets(context: ControllerContext): void {
  const { clock, informers } = context;
  const sets = openWorkloads(context, {
    kind: 'DaemonSet',
    resource: resources.daemonSets,
    component: 'daemonset-controller',
    account: 'daemon-set-controller',
  });
  const pods = informers.of(resources.pods);
  const revisions = informers.of(resources.controllerRevisions);
  const nodes = informers.of(resources.nodes);
  const makePods = podMaker(context, sets);
  const failed = openFailedPods(clock);
  const observe = async (known: Typed<DaemonSet>): Promise<ObservedDaemonSet> => {
    const nowMilliseconds = clock.wallNow();
    const found = {
      pods: claimableBy(pods.lister, known),
      revisions: claimableBy(revisions.lister, known),
    };
    const set = await sets.confirm(known, [...found.pods, ...found.revisions]);
    const waitUntilMilliseconds = failed.waitUntilMilliseconds(known.metadata.uid ?? '');
    return { ...found, set, nodes: nodes.lister.all(), waitUntilMilliseconds, nowMilliseconds };
  };
  const act = async (action: PodAction): Promise<void> => {
    const { kind, owner } = action;
    if (kind === 'delete pods') {
      failed.replaced(owner.metadata.uid ?? '', action.pods);
      for (const pod of action.pods.filter(hasEnded)) sets.record(owner, endedEvent(pod));
    }
    try {
      await makePods(action);
    } catch (error) {
      if (hasReason(error, 'AlreadyExists') && kind === 'write' && action.write.kind === 'create')
        await countCollision(owner, action.write.object);
      throw error;
    }
  };
  /**
   * Increases `collisionCount` if the name of the new revision is taken by another object. This changes the
   * hash in the name.
   */
  const countCollision = async (owner: ObjectLike<DaemonSet>, wanted: ApiObject): Promise<void> => {
    const existing = await sets.client.get(refIn(resources.controllerRevisions, wanted.metadata));
    const { template = {} } = owner.spec ?? {};
    if (isControlledBy(existing, owner) && isRevisionOf(existing, template)) return;
    const collisionCount = (owner.status?.collisionCount ?? 0) + 1;
    await sets.send(owner, statusUpdate(resources.daemonSets, owner, { ...owner.status, collisionCount }));
  };
  const queue = sets.run({
    name: 'daemon sets',
    owned: [pods, revisions],
    reads: [nodes],
    observe,
    plan: planDaemonSet,
    act,
    againAfter,
  });
  sets.informer.listen(({ old, next }) => {
    if (old !== null && next === null) failed.forget(old.metadata.uid ?? '');
  });
  nodes.listen((change) => {
    if (isRelevant(change)) for (const set of sets.informer.lister.all()) queue.add(keyOf(set));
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

/**
 * Delays the replacement of pods that fail again and again on the same node, for example because its disk is
 * full.
 */
function openFailedPods(clock: Clock) {
  const known = new Map<string, Map<string, Failures>>();
  return {
    /**
     * For each node on which pods of this DaemonSet failed recently: the earliest time at which a failed pod
     * may be replaced.
     */
    waitUntilMilliseconds: (uid: string): ReadonlyMap<string, number> => {
      const nodes = known.get(uid) ?? new Map<string, Failures>();
      const forgottenMilliseconds = clock.wallNow() - maxMilliseconds;
      for (const [name, { untilMilliseconds }] of nodes)
        if (untilMilliseconds < forgottenMilliseconds) nodes.delete(name);
      return new Map([...nodes].map(([name, { untilMilliseconds }]) => [name, untilMilliseconds]));
    },
    /** Counts the failures among these pods, which are being deleted. */
    replaced: (uid: string, pods: readonly ApiObject[]): void => {
      const nodes = known.get(uid) ?? new Map<string, Failures>();
      known.set(uid, nodes);
      for (const pod of pods.filter(hasEnded)) {
        const { count = 0 } = nodes.get(nodeOf(pod)) ?? {};
        const delay = backoff(count, { first: firstMilliseconds, max: maxMilliseconds });
        nodes.set(nodeOf(pod), { count: count + 1, untilMilliseconds: clock.wallNow() + delay });
      }
    },
    forget: (uid: string) => void known.delete(uid),
  };
}
